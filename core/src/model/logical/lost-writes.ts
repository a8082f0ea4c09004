/**
 * The put-back rules of a backend, for writes that a failover lost. Each of its storage keys has one rule, which gives the API
 * path, and either a plan to put the write back or the reason why it stays lost. A row is one storage entry, and a lost write is
 * the rows that belong to one API path. `lost` is a value as the former primary left it, and `here` is the value on this cluster.
 */

import { type Bytes, sameValue } from '../../base/bytes.ts';
import { Memory } from '../../base/memory.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson, parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { type HeldPolicies, roleOnlyNarrows, roleOnlyWidens } from '../policy/widening.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { Context } from './context.ts';
import type { Fork } from './ended.ts';

/** Rows as the former primary left them, by key relative to the mount; undefined for a deleted one. */
export type LostRows = ReadonlyMap<string, Bytes | undefined>;

/** The context of a put-back rule: a mount on the serving cluster, and what is known about one lost write to it. */
export type PutBackContext = Pick<Context, 'env' | 'tx' | 'view' | 'mount'> & {
  /** This cluster has not changed the affected rows: they are as before the lost writes. */
  readonly untouched: boolean;
  /** The keys of the affected rows that this cluster has changed. */
  readonly touched: ReadonlySet<string>;
  /** None of the affected rows existed before the lost writes. */
  readonly isNew: boolean;
  /** An operator has put this write back before. */
  readonly wasPutBack: boolean;
  /** The first lost version of each small row, from which a counter's change is computed. */
  readonly firstVersions: LostRows;
  /** The lost rows of the mount that its rules name in `needs`. */
  readonly related: RelatedRows;
  /** Where the stranded set diverged from this cluster. Absent if that is unknown. */
  readonly fork?: Fork | undefined;
  /** The time from which this cluster has lacked the write, ms since 1970. Absent if that is unknown. */
  readonly since?: number | undefined;
  /** A lost write deleted one of the rows, even if a later one wrote it again. */
  readonly wasDeleted?: boolean;
  /** The write was made while its mount was elsewhere, perhaps by another tenant. */
  readonly isDisplaced?: boolean;
  /** The last lost change came from a login or an expiry, and so revoked nothing. */
  readonly isUsedUp?: boolean;
  readonly mayHolderGain?: NonNullable<HeldPolicies['mayHolderGain']>;
};

/** The rows that one request has read for a mount. Rules keep in `memory` what they derive from them. */
export class RelatedRows extends Map<string, Bytes | undefined> {
  readonly memory: Memory = new Memory();
}

/** The planned effect of putting back one lost write, and whether it conflicts with this cluster's state. */
export type PutBackPlan = {
  readonly action: 'write' | 'delete' | 'undelete' | 'destroy';
  readonly state: 'ready' | 'conflict' | 'same';
  /** A display name, where the path has only an ID. */
  readonly name?: string | undefined;
  /** Why it is a conflict, when there is more to say than that this cluster has changed the rows. */
  readonly danger?: string;
  /** Further keys that `apply` overwrites, besides those of the lost rows. */
  readonly replaces?: readonly string[];
  /** Other paths below the mount at which a client deletes it, or a part of it. */
  readonly deletedAt?: readonly string[];
  /** Notifies subscribers that the item was revoked or deleted. Put-back calls it in every state. */
  readonly announce?: () => Promise<void>;
  /** For a change of the mount table: the mount that it changes, as this cluster has it. */
  readonly mount?: Context['mount'];
  /** The plan is only a first step, and the next plan has the rest. */
  readonly isPartial?: boolean;
  /** The write has key material, and this cluster has all of it. */
  readonly isKeyHere?: boolean;
  /** Writes into the transaction in which the plan was created. Throws Refusal if a conflict must not be overwritten. */
  readonly apply: () => Promise<void> | void;
};

/** Access that a lost write took away, or may have, and that this cluster still grants. */
export type Restriction = {
  /** The default is the kind of the rule. */
  readonly kind?: string;
  readonly name?: string;
  /** It revokes, replaces or spends a credential. */
  readonly isCredential?: boolean;
  /**
   * Takes that access away, which the cluster does by itself. So it must grant nothing, delete no data, and keep what this cluster
   * has decided since. `whole` stands for the plan, and applies only while that is `ready`. If absent, the write waits for an
   * operator.
   */
  readonly narrow?: 'whole' | (() => Promise<void> | void) | undefined;
};

/** The restriction of a write that may take access away, but may also do more. It waits for an operator. */
export const RESTRICTS: Readonly<Restriction> = {};

/** The restriction of a write that only takes access away. */
export const NARROWS: Restriction = { narrow: 'whole' };

/** The restriction of a write that only ends a credential. */
export const REVOKES: Restriction = { narrow: 'whole', isCredential: true };

export type LoginTest = (token: TokenEntry) => boolean;

/** Finds the access that a lost write took away. */
export type Restrictions = (
  at: PutBackContext,
  rows: LostRows,
  plan: PutBackPlan,
) => Promise<readonly Restriction[]>;

type RuleBase = {
  /** What operators call the item at a path: "secret", "key". */
  readonly kind: string;
  /** Prefixes of other rows of the mount that the rule reads in `related`. */
  readonly needs?: readonly string[];
};

/**
 * Maps a storage key to an API path, relative to the mount, or to the root of the API if it begins with a slash. `value` decrypts
 * what was written; only the paths of rows that stay lost may depend on it.
 */
type PathOf = (
  key: string,
  mount: PutBackContext['mount'],
  value: () => Bytes | undefined,
) => string | undefined;

/** The rule for rows that can be put back. */
export type PutBack = RuleBase & {
  /** The path that a key belongs to; undefined for a key of another rule. Keys with the same path form one write. */
  readonly pathOf: PathOf;
  /**
   * Returns the API path, where the key does not give it and `pathOf` only distinguishes the writes. Several writes may share a
   * path.
   */
  readonly locate?: (at: PutBackContext, rows: LostRows) => Promise<string>;
  /** Plans the put-back. Returns undefined if the rows hold nothing to put back. */
  readonly plan: (at: PutBackContext, rows: LostRows) => Promise<PutBackPlan | undefined>;
  /** The reason that operators get when there is no plan. */
  readonly otherwise?: string;
  /** Absent for rows that govern no access. It is called only while this cluster lacks the write. */
  readonly restrictions?: Restrictions;
  /**
   * For an auth method: returns a test for the tokens of logins with a credential that the write revoked or replaced. It gets
   * only tokens that the mount has issued `since`.
   */
  readonly revivedLogins?: (at: PutBackContext, rows: LostRows) => Promise<LoginTest | undefined>;
  /** These rows are always put back together with a lost mount. */
  readonly withMount?: boolean;
};

/** The rule for an entry that holds many items, such as the audit devices. Each changed item is a write of its own. */
export type Collection<T = unknown> = RuleBase & {
  /** The API path of the whole collection. */
  readonly path: string;
  /** Names the collection that a key holds all or a part of; undefined for a key of another rule. */
  collectionOf(key: string): string | undefined;
  /** Parses a stored entry into its items, by ID. */
  items(stored: Bytes | undefined, key: string): ReadonlyMap<string, T>;
  /** Returns the item as this cluster has it. */
  find(at: Pick<PutBackContext, 'tx' | 'view'>, id: string): Promise<T | undefined>;
  /** The part of an item that is compared to detect a change. The default is all of it. */
  compared?(item: T): unknown;
  /** The API path of a changed item. Undefined for a change that another collection covers. */
  itemPath(id: string, lost: T | undefined, before: T | undefined): string | undefined;
  /**
   * Whether the former primary may have made this change. A stranded set has only the hash of the entry from before its first
   * change, so if this cluster has changed the entry too, either side may have caused a difference. `keys` are those of that
   * first change.
   */
  mayBeLost?(difference: ItemChange<T> & { readonly isLast: boolean }, keys: readonly string[]): boolean;
  /** Plans to put back one changed item. */
  change(at: PutBackContext, item: ItemChange<T>): Promise<ItemPlan | undefined> | ItemPlan | undefined;
  /** Whether the change took access away. */
  restricts?(item: ItemChange<T>): boolean;
};

/** An item of a collection as the former primary left it (`lost`), and as this cluster has it (`here`). */
export type ItemChange<T> = {
  readonly id: string;
  readonly lost: T | undefined;
  readonly here: T | undefined;
};

/** The plan for one item. With a `danger` it is a conflict, even for an untouched item. */
export type ItemPlan = Pick<PutBackPlan, 'apply'> & Partial<PutBackPlan>;

/** The rule for rows that are not put back. */
export type StaysLost = {
  readonly kind: string;
  readonly pathOf: PathOf;
  /** Why, and what the operator does instead. Empty for rows that are derived from other writes. */
  readonly reason: string;
  /** The reason in the stranded set of a restore, if it is another. */
  readonly afterRestore?: string;
};

export type LostRule = PutBack | Collection | StaysLost;

export type RevivedCredential = {
  readonly kind: string;
  /** A display name, never the credential itself. */
  readonly name: string;
  /** The path at which it was issued. The default is the mount. */
  readonly path?: string;
  readonly revoke: () => unknown;
};

/** Returns the credential that still works on this cluster, although the former primary revoked it by writing `lost` at `key`. */
export type FindRevived = (
  at: PutBackContext,
  key: string,
  lost: Bytes | undefined,
) => Promise<RevivedCredential | undefined>;

/** The kind of rows that are internal to a backend. */
export const BOOKKEEPING = 'bookkeeping';
export const DESTROYS_KEY = 'it deletes what this cluster may have signed with since the failover';

/** Plans a plain copy, for rows that mean the same on either cluster. */
export async function copyRows(
  { view, untouched }: Pick<PutBackContext, 'view' | 'untouched'>,
  rows: LostRows,
): Promise<PutBackPlan> {
  return {
    action: [...rows.values()].every((value) => value === undefined) ? 'delete' : 'write',
    state: (await hasRows(view, rows)) ? 'same' : untouched ? 'ready' : 'conflict',
    apply() {
      for (const [key, value] of rows) {
        if (value === undefined) view.delete(key);
        else view.put(key, value);
      }
    },
  };
}

/**
 * Like `copyRows`, for rows that need a check, or that have index entries. `store` writes them, and may call `copy` for the
 * plain copy.
 */
export function copyingBy(
  store: (at: PutBackContext, rows: LostRows, copy: PutBackPlan['apply']) => Promise<void> | void,
): (at: PutBackContext, rows: LostRows) => Promise<PutBackPlan> {
  return async (at, rows) => {
    const plan = await copyRows(at, rows);
    return { ...plan, apply: () => store(at, rows, plan.apply) };
  };
}

/** Turns a plan into a conflict that no `cas` overrides. */
export function refused(plan: Omit<PutBackPlan, 'state' | 'apply'>, danger: string): PutBackPlan {
  return { ...plan, state: 'conflict', danger, apply: () => Promise.reject(badRequest(danger)) };
}

/** The rule for items that are one row each, `<stored><name>`, and that clients write at `<path><name>`. */
export function namedRows(kind: string, stored: string, path: string): PutBack {
  return {
    kind,
    pathOf: (key) => (key.startsWith(stored) ? path + key.slice(stored.length) : undefined),
    plan: copyRows,
  };
}

/** Like `namedRows`, for items that grant access, such as roles. */
export function grantingRows(kind: string, stored: string, path: string): PutBack {
  return { ...namedRows(kind, stored, path), restrictions: unlessWidened };
}

/** The rule for a single row of settings. */
export function settingRow(stored: string, path: string, restrictions?: Restrictions): PutBack {
  return {
    kind: 'config',
    pathOf: (key) => (key === stored ? path : undefined),
    plan: copyRows,
    withMount: true,
    ...(restrictions && { restrictions }),
  };
}

/** Counts every change as a restriction, including a creation and a deletion. */
export const alwaysRestricts: Restrictions = async () => [RESTRICTS];

/**
 * Counts a change as a restriction if the row exists on this cluster. It is for grants: any change may narrow one, but a new one
 * takes nothing away.
 */
export const ifPresent: Restrictions = async ({ view }, rows) => {
  for (const key of rows.keys()) if ((await view.get(key)) !== undefined) return [RESTRICTS];
  return [];
};

/**
 * Like `ifPresent` for one JSON document, but ignores a change that only grants more. A deletion narrows access only in an auth
 * method: the role of a secrets engine also serves to renew and revoke its secrets.
 */
export const unlessWidened: Restrictions = async (at, rows) => {
  const { tx, mount } = at;
  const { lost, here } = await versionsOf<{ readonly policies?: unknown; readonly groups?: unknown }>(
    at,
    rows,
  );
  if (here === undefined) return [];
  if (lost === undefined) {
    // Who is named in a mapping can also log in without it, and would escape its deny rules.
    const { policies = [], groups = [] } = here;
    const isSafe = await roleOnlyNarrows(at, { policies, groups }, { policies: [], groups: [] });
    return [mount.table === 'auth' && isSafe ? NARROWS : RESTRICTS];
  }
  if (await roleOnlyWidens(tx, here, lost)) return [];
  return [(await roleOnlyNarrows(at, here, lost)) ? NARROWS : RESTRICTS];
};

/** Like `ifPresent`, for rows that hold one credential each. */
export const revokesIfDeleted: Restrictions = async (at, rows, plan) =>
  (await ifPresent(at, rows, plan)).map(() => (plan.action === 'delete' ? REVOKES : RESTRICTS));

/** Like `unlessDeleted`, for rows that each record a revocation. */
export const revokesIfNew: Restrictions = async ({ isNew }, _rows, { action }) =>
  action === 'write' ? [isNew ? REVOKES : RESTRICTS] : [];

/** Counts every write but a deletion as a restriction. It is for rows that forbid something. */
export const unlessDeleted: Restrictions = async (_at, _rows, { action }) =>
  action === 'write' ? [RESTRICTS] : [];

/** The key and the value of a write that has one row. */
export function onlyRow(rows: LostRows): readonly [key: string, value: Bytes | undefined] {
  const [row = ['', undefined] as const] = rows;
  return row;
}

/** The JSON document of a write that has one row. Undefined for a deletion. */
export function lostDocument<T>(rows: LostRows): T | undefined {
  const [, stored] = onlyRow(rows);
  return stored && parseJsonEntry<T>(stored);
}

/** Like `lostDocument`, with its key and with this cluster's version of it. */
export async function versionsOf<T>(
  { view }: PutBackContext,
  rows: LostRows,
): Promise<{ readonly key: string; readonly lost: T | undefined; readonly here: T | undefined }> {
  const [key] = onlyRow(rows);
  return { key, lost: lostDocument<T>(rows), here: await getJson<T>(view, key) };
}

/** The rest of the key of a write that has one row, after `prefix`. */
export function nameBelow(prefix: string, rows: LostRows): string {
  return onlyRow(rows)[0].slice(prefix.length);
}

/**
 * The remaining uses of a counted credential, after the uses on both clusters: 0 or less if it is used up. Each lost change spent
 * one use, so the first shows how many there were at the failover.
 */
export function usesLeft(here: number, first: number, last: number): number {
  return here - (first + 1 - last);
}

async function hasRows(view: ReadTx, rows: LostRows): Promise<boolean> {
  for (const [key, value] of rows) if (!sameValue(await view.get(key), value)) return false;
  return true;
}
