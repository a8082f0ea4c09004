/**
 * What a type of mount says about recovery from a snapshot. A snapshot knows nothing of what was revoked, used up or rotated
 * after it, so the rules also get the later writes.
 */

import type { LeftOut } from '@holdfast/api/recovery';
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { isIdentifier } from '../../base/identifier.ts';
import { sameJson } from '../../base/json.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  type DocumentFormat,
  formatOfEntry,
  getJson,
  jsonEntry,
  parseJsonEntry,
} from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { Context } from './context.ts';
import {
  copyRows,
  type LostRows,
  type LostRule,
  type Mending,
  onlyRow,
  type PutBack,
  type PutBackPlan,
  RelatedRows,
} from './lost-writes.ts';
import { type CredentialFields, REPLACEMENTS_UNKNOWN, withReplacements } from './replaced-credentials.ts';

/** `index` is that of its WAL entry. Undefined deletes. */
export type LaterWrite = { readonly index: number; readonly value: Bytes | undefined };

/** The writes to a mount since the snapshot, oldest first, without the purge that follows a disable. */
export type Later = {
  /** False when a part of the WAL is gone. `writes` is empty then, and rules must assume the worst. */
  readonly isKnown: boolean;
  readonly writes: ReadonlyMap<string, readonly LaterWrite[]>;
  /** Those to its copies in other namespaces, and stranded ones. A rule takes nothing but revocations from them. */
  readonly elsewhere: Later['writes'];
  /** What the operator has to know about `elsewhere`. */
  readonly notes: readonly string[];
};

export type Recovering = Pick<Context, 'env' | 'tx' | 'view' | 'mount' | 'caller' | 'sharesCredentials'> & {
  /** The mount in the snapshot, whose view cannot write. */
  readonly past: Pick<Context, 'view' | 'mount'> & { readonly time: number };
  readonly later: Later;
  /** As in `Context`, for the recovery of the whole mount, or of the item at this path below it. */
  readonly isGrantedByRoot: (path?: string) => Promise<boolean>;
  /** Tells the operator what does not come back. */
  readonly note: (text: string) => void;
  /** Whether the same recovery also writes the item at this path below the mount. */
  readonly isPlanned: (path: string) => boolean;
  /** What the caller's policies say about other paths below the mount. Parameter constraints count as a refusal to write. */
  readonly rights: Readonly<
    Record<'maySee' | 'mayWrite' | 'mayRecover' | 'isForbidden', (path: string) => Promise<boolean>>
  >;
};

/** Names what regains access, or a difference from the snapshot that stays. Without a path below the mount it is about the item itself. */
export type Remark = {
  readonly effect: 'regains' | LeftOut['cause'];
  readonly reason: string;
  readonly path?: string;
  readonly kind?: string;
};

/** With `isCopy` the original mount still serves. */
export type RecoveringMount = Recovering & { readonly isCopy: boolean };

export type RecoveryPlan = Pick<PutBackPlan, 'apply'> & {
  /** The state that it replaces; undefined when the item does not exist now. */
  readonly here: Bytes | undefined;
  readonly isSame: boolean;
  /** The document of the snapshot, if it gets a later credential. */
  readonly withLaterCredential?: Bytes | undefined;
  /** The IDs of the identity groups that get a member back. */
  readonly rejoinedGroups?: readonly string[];
  readonly remarks?: readonly Remark[];
};

/** A kind of thing that is recovered by itself. */
export type Recoverable = {
  readonly kind: string;
  /** The API path below the mount is this and a name. */
  readonly folder: string;
  /** It reads `later`. */
  readonly needsLater?: true;
  /** A copy can do what no reader of the original can, so it needs `sudo` there. */
  readonly isKey?: true;
  /** Stands in for what its write computes outside of the transaction, so that the write can be tried against parameter constraints. */
  readonly trialFinding?: unknown;
  /** Where a deleted one still has rows. */
  readonly exists?: (place: Recovering['past'], name: string) => Promise<boolean>;
  /** For one that no longer `exists`. */
  readonly deletion?: (place: Recovering['past'], name: string) => Promise<DeletionTrace>;
  /** Undefined when the snapshot lacks `from`. It never deletes. */
  readonly plan: (at: Recovering, from: string, to: string) => Promise<RecoveryPlan | undefined>;
};

/** What dates a deletion: a stored time, or the key that it removed. */
export type DeletionTrace = { readonly time: number } | { readonly key: string };

/** Stores what a recovered mount has for `key`. `value` is that of the snapshot. */
export type Carry = (at: RecoveringMount, key: string, value: Bytes | undefined) => Promise<void> | void;

export type Recovery = {
  readonly items: (mount: MountEntry) => readonly Recoverable[];
  /** The path of the item or folder that an operator means, where it has several. */
  readonly canonical?: (mount: MountEntry, path: string) => string;
  /** Prefixes of the keys that show every change below a canonical path. Absent: all keys. */
  readonly compared?: (mount: MountEntry, path: string) => readonly string[];
  /** What the operator has to know before the whole mount is recovered. */
  readonly caveat?: (at: RecoveringMount) => Promise<string | undefined> | string | undefined;
  /** In the commit that mounts it. */
  readonly finish?: (at: RecoveringMount) => Promise<void> | void;
  /** The mount rotates credentials in another system, so it is never copied. Names the accounts that need a single keeper. */
  readonly accounts?: (view: ReadTx) => Promise<readonly string[]>;
};

/** What `key` held last, even if it was deleted afterwards. */
export function lastStored({ writes }: Later, key: string, value: Bytes | undefined): Bytes | undefined {
  return writes.get(key)?.findLast((write) => write.value !== undefined)?.value ?? value;
}

export const asInSnapshot: Carry = ({ view }, key, value) => {
  if (value !== undefined) view.put(key, value);
};

/** For what must not be forgotten, such as a revocation. */
export const asLastStored: Carry = (at, key, value) =>
  asInSnapshot(at, key, lastStored(at.later, key, value));

/** For what a deletion ends for good. */
export const asLeft: Carry = (at, key, value) =>
  asInSnapshot(at, key, (at.later.writes.get(key)?.at(-1) ?? { value }).value);

/** An entry of the snapshot gets its last value. One that was created later returns only if it was kept. */
export const asLastReplaced: Carry = (at, key, value) => (value ? asLastStored : asLeft)(at, key, value);

/** Stores nothing, but has the later writes collected for the `Carry` of another family. */
export const readByOthers: Carry = () => undefined;

/** For what is unsafe without the later writes. */
export function ifKnown(carry: Carry): Carry {
  return (at, key, value) => (at.later.isKnown ? carry(at, key, value) : undefined);
}

/** Whether `writes` has all that was written to these keys, in any namespace. */
export function hasAllWrites({ isKnown, elsewhere }: Later, keys: RegExp): boolean {
  return isKnown && ![...elsewhere.keys()].some((key) => keys.test(key));
}

/** As the put-back rules see a recovery: this cluster may have changed everything. */
export function mendingFor(
  at: Pick<Recovering, 'env' | 'tx' | 'view' | 'mount'>,
  rows: LostRows,
  related: RelatedRows = new RelatedRows(),
): Mending {
  const touched = new Set(rows.keys());
  return { ...at, untouched: false, touched, isNew: false, wasPutBack: false, firsts: rows, related };
}

/** Writes `rows` by the put-back rule of the first one, which keeps indexes and schedules in step. */
export async function planByRule(
  at: Recovering,
  rules: readonly LostRule[],
  rows: LostRows,
): Promise<RecoveryPlan | undefined> {
  const [key, value] = onlyRow(rows);
  const rule = rules.find(
    (one): one is PutBack => 'plan' in one && one.pathOf(key, at.mount, () => value) !== undefined,
  );
  const plan = await (rule?.plan ?? copyRows)(mendingFor(at, rows), rows);
  return plan && { here: await at.view.get(key), isSame: plan.state === 'same', apply: plan.apply };
}

type DocumentOptions<T> = {
  /** Where storing the document is not all. */
  readonly rules?: readonly LostRule[];
  /** The fields that keep a later replacement. */
  readonly embeds?: CredentialFields<T>;
  /** The fields that differ from the snapshot. */
  readonly changed?: (facts: { env: Env; here: T | undefined; isCopy: boolean }) => Partial<T> | undefined;
};

/** Things that are one JSON document each, at `<stored><name>`. */
export function documents<T extends object>(
  kind: string,
  stored: string,
  folder: string,
  { rules = [], embeds, changed }: DocumentOptions<T> = {},
): Recoverable {
  return {
    kind,
    folder,
    ...(embeds && { needsLater: true }),
    async plan(at, from, to) {
      const original = await at.past.view.get(stored + from);
      if (original === undefined) return undefined;
      const value = embeds ? await withReplacements(at, stored + from, original, embeds) : original;
      const remarks = [
        ...keptUnless(value === original, 'It keeps the credential that replaced the one of the snapshot.'),
      ];
      if (embeds && !at.later.isKnown && (await at.view.get(stored + from)) === undefined)
        remarks.push({ effect: 'regains', reason: REPLACEMENTS_UNKNOWN });
      const isCopy = from !== to;
      if (isCopy && !isIdentifier(to))
        throw badRequest('the new name can have letters, digits and "_", and within it also "-" and "."');
      const past = parseJsonEntry<T>(value);
      const document = {
        ...past,
        ...(isCopy && 'name' in past && { name: to }),
        ...changed?.({ env: at.env, here: await getJson<T>(at.view, stored + to), isCopy }),
      };
      // It was parsed, so this version knows its format.
      const format = formatOfEntry(value) as DocumentFormat;
      const plan = await planByRule(at, rules, new Map([[stored + to, jsonEntry(document, format)]]));
      const isAsThen = isCopy || sameJson(document, parseJsonEntry(original));
      return plan && { ...plan, remarks, withLaterCredential: isAsThen ? undefined : original };
    },
  };
}

export function mustBeInPlace(from: string, to: string, why: string): void {
  if (from !== to) throw badRequest(`it cannot be recovered under a new name: ${why}`);
}

/** The remarks of a plan that keeps a later change, if there was one. */
export function keptUnless(isAsInSnapshot: boolean, reason: string): readonly Remark[] {
  return isAsInSnapshot ? [] : [{ effect: 'kept', reason }];
}
