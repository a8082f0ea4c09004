/**
 * What a type of mount says about writes that a failover lost. Each of its storage keys has one rule, which gives the API
 * path and either a way back or the reason why there is none.
 */

import { type Bytes, sameValue } from '../../base/bytes.ts';
import { Memory } from '../../base/memory.ts';
import { getJson, parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { roleOnlyWidens } from '../policy/widening.ts';
import type { Context } from './context.ts';
import type { Fork } from './ended.ts';

/** Rows as the former primary left them, by key below the mount; undefined for a deleted one. */
export type LostRows = ReadonlyMap<string, Bytes | undefined>;

/** A mount on the serving cluster, and what is known of one lost write to it. */
export type Mending = Pick<Context, 'env' | 'tx' | 'view' | 'mount'> & {
  /** The rows in question are here as they were before the lost writes. */
  readonly untouched: boolean;
  /** Those of them that are not. */
  readonly touched: ReadonlySet<string>;
  /** None of them existed before the lost writes. */
  readonly isNew: boolean;
  /** An operator has put this write back before. */
  readonly wasPutBack: boolean;
  /** The small rows of the write as their first lost change left them. Counters need that. */
  readonly firsts: LostRows;
  /** The lost rows of the mount that its rules name in `needs`. */
  readonly related: RelatedRows;
  /** Absent when it is unknown. */
  readonly fork?: Fork | undefined;
};

/** The rows that one request has read for a mount. Rules keep in `memory` what they derive from them. */
export class RelatedRows extends Map<string, Bytes | undefined> {
  readonly memory: Memory = new Memory();
}

export type PutBackPlan = {
  readonly action: 'write' | 'delete' | 'undelete' | 'destroy';
  readonly state: 'ready' | 'conflict' | 'same';
  /** What people call the thing, where its path has only an id. */
  readonly name?: string | undefined;
  /** Why it is a conflict, when there is more to say than that this cluster has changed the rows. */
  readonly danger?: string;
  /** Keys beside those of the lost rows whose state `apply` replaces. */
  readonly replaces?: readonly string[];
  /** Other paths below the mount at which a client deletes it, or a part of it. */
  readonly deletedAt?: readonly string[];
  /** Tells subscribers that it has ended. Put-back calls it whatever the state. */
  readonly announce?: () => Promise<void>;
  /** For a change of the mount table: the mount that it changes, as this cluster has it. */
  readonly mount?: Context['mount'];
  /** A first step: the next plan has the rest. */
  readonly isPartial?: boolean;
  /** Writes into the transaction that the plan was made in. Refusal when a conflict must not be overwritten. */
  readonly apply: () => Promise<void> | void;
};

/** Access that a lost write took away, or may have, and that this cluster still grants. `revived` lists it. */
export type Restriction = {
  /** Absent: the kind of the rule. */
  readonly kind?: string;
  readonly name?: string;
  /** Applies only this part of the write, and keeps what this cluster has changed. Absent: the whole plan. */
  readonly apply?: () => Promise<void> | void;
  /** `apply` is right whatever this cluster has changed, so it needs no decision of the operator. */
  readonly isCertain?: boolean;
  /** Why it needs one, in place of the reason of the plan. */
  readonly danger?: string;
};

export type Restrictions = (
  at: Mending,
  rows: LostRows,
  plan: PutBackPlan,
) => Promise<readonly Restriction[]>;

type Named = {
  /** What operators call the thing at a path: "secret", "key". */
  readonly kind: string;
  /** Prefixes of other rows of the mount that the rule reads in `related`. */
  readonly needs?: readonly string[];
};

/**
 * Paths count from the mount, or from the root of the API when they begin with a slash. `value` opens what was written, which
 * only the paths of rows that stay lost may depend on.
 */
type PathOf = (key: string, mount: Mending['mount'], value: () => Bytes | undefined) => string | undefined;

export type PutBack = Named & {
  /** The path that a key belongs to; undefined for a key of another rule. Keys of one path make one write. */
  readonly pathOf: PathOf;
  /** The API path, where the key lacks it and `pathOf` only tells the writes apart. Several writes may share one. */
  readonly locate?: (at: Mending, rows: LostRows) => Promise<string>;
  /** Undefined when the rows hold nothing to put back. */
  readonly plan: (at: Mending, rows: LostRows) => Promise<PutBackPlan | undefined>;
  /** The reason that operators get when there is no plan. */
  readonly otherwise?: string;
  /** Absent for what governs no access. Asked only while this cluster lacks the write. */
  readonly restrictions?: Restrictions;
  /** A lost mount never comes back without these rows. */
  readonly withMount?: boolean;
};

/** Many things in one entry, such as the audit devices. Each changed item is a write of its own. */
export type Collection<T = unknown> = Named & {
  /** Of the whole. */
  readonly path: string;
  /** Names the collection that a key holds all or a part of; undefined for a key of another rule. */
  collectionOf(key: string): string | undefined;
  /** By id. */
  items(stored: Bytes | undefined, key: string): ReadonlyMap<string, T>;
  find(at: Pick<Mending, 'tx' | 'view'>, id: string): Promise<T | undefined>;
  /** What tells two states of an item apart. Absent: all of it. */
  compared?(item: T): unknown;
  /** Undefined for a change that another collection covers. */
  itemPath(id: string, lost: T | undefined, before: T | undefined): string | undefined;
  /**
   * A set has only the hash of the entry from before its first change. When this cluster has changed the entry too, an item
   * that differs may be the work of either side: false rules out the former primary. `keys` are those of that first change.
   */
  mayBeLost?(difference: ItemChange<T> & { readonly isLast: boolean }, keys: readonly string[]): boolean;
  change(at: Mending, item: ItemChange<T>): Promise<ItemPlan | undefined> | ItemPlan | undefined;
  restricts?(item: ItemChange<T>): boolean;
};

export type ItemChange<T> = {
  readonly id: string;
  readonly lost: T | undefined;
  readonly here: T | undefined;
};

/** With a `danger` it is a conflict, also for an untouched item. */
export type ItemPlan = Pick<PutBackPlan, 'apply'> & Partial<PutBackPlan>;

/** Rows that are not put back. */
export type StaysLost = {
  readonly kind: string;
  readonly pathOf: PathOf;
  /** Why, and what the operator does instead. Empty for rows that follow from other writes. */
  readonly reason: string;
};

export type LostRule = PutBack | Collection | StaysLost;

export type RevivedCredential = {
  readonly kind: string;
  /** Never the credential itself. */
  readonly name: string;
  /** Where it was issued; the mount when absent. */
  readonly path?: string;
  readonly revoke: () => unknown;
};

/** The credential that works here, although the former primary ended it by leaving `lost` at `key`. */
export type FindRevived = (
  at: Mending,
  key: string,
  lost: Bytes | undefined,
) => Promise<RevivedCredential | undefined>;

export const BOOKKEEPING = 'bookkeeping';
export const DESTROYS_KEY = 'it deletes what this cluster may have signed with since the failover';

/** The plan for rows that mean the same on either cluster. */
export async function copyRows(
  { view, untouched }: Pick<Mending, 'view' | 'untouched'>,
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

/** For things that are one row each, `<stored><name>`, and that clients write at `<path><name>`. */
export function namedRows(kind: string, stored: string, path: string): PutBack {
  return {
    kind,
    pathOf: (key) => (key.startsWith(stored) ? path + key.slice(stored.length) : undefined),
    plan: copyRows,
  };
}

/** The same for things that grant access, such as roles. */
export function grantingRows(kind: string, stored: string, path: string): PutBack {
  return { ...namedRows(kind, stored, path), restrictions: unlessWidened };
}

/** One row of settings. */
export function settingRow(stored: string, path: string, restrictions?: Restrictions): PutBack {
  return {
    kind: 'config',
    pathOf: (key) => (key === stored ? path : undefined),
    plan: copyRows,
    withMount: true,
    ...(restrictions && { restrictions }),
  };
}

/** For settings of which every change may restrict, a first write and a deletion too. */
export const always: Restrictions = async () => [{}];

/** For what grants: every change of an existing one may narrow it, and a new one takes nothing away. */
export const ifPresent: Restrictions = async ({ view }, rows) => {
  for (const key of rows.keys()) if ((await view.get(key)) !== undefined) return [{}];
  return [];
};

/** The same for one JSON document, without a change that only grants more: "revived -revoke" must not grant. */
export const unlessWidened: Restrictions = async ({ tx, view }, rows) => {
  const [key, lost] = onlyRow(rows);
  const here = await getJson<unknown>(view, key);
  return here === undefined || (lost && (await roleOnlyWidens(tx, here, parseJsonEntry(lost)))) ? [] : [{}];
};

/** For what forbids: a new one restricts too, and a deletion does not. */
export const unlessDeleted: Restrictions = async (_at, _rows, { action }) => (action === 'write' ? [{}] : []);

/** The key and the value of a write that has one row. */
export function onlyRow(rows: LostRows): readonly [key: string, value: Bytes | undefined] {
  const [row = ['', undefined] as const] = rows;
  return row;
}

/**
 * The uses that a counted credential has left when those spent on both clusters count: 0 or less when it is used up. Each
 * lost change spent one, so the first tells how many there were at the failover.
 */
export function usesLeft(here: number, first: number, last: number): number {
  return here - (first + 1 - last);
}

async function hasRows(view: ReadTx, rows: LostRows): Promise<boolean> {
  for (const [key, value] of rows) if (!sameValue(await view.get(key), value)) return false;
  return true;
}
