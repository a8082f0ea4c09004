/**
 * The rules by which a backend's data is recovered from a snapshot. A snapshot knows nothing of what was revoked, used up or
 * rotated after it, so the rules also get the later writes, from the WAL. An item is one thing with an API path, such as a role.
 * A "copy" is a recovery under another name or path. Many rules reuse the put-back rules of the backend (lost-writes.ts) to write
 * their rows.
 */

import type { LeftOut } from '@holdfast/api/recovery';
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { isIdentifier } from '../../base/identifier.ts';
import { sameJson } from '../../base/json.ts';
import { badRequest } from '../../base/refusal.ts';
import { getJson, jsonEntry, parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { Context } from './context.ts';
import {
  copyRows,
  type LostRows,
  type LostRule,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RelatedRows,
} from './lost-writes.ts';
import { type CredentialFields, REPLACEMENTS_UNKNOWN, withReplacements } from './replaced-credentials.ts';

/** A write after the snapshot. `index` is that of its WAL entry. An undefined value is a deletion. */
export type LaterWrite = {
  readonly index: number;
  readonly value: Bytes | undefined;
  readonly isStranded?: true;
};

/** The writes to a mount since the snapshot, oldest first, without the purge that follows a disable. */
export type WritesSinceSnapshot = {
  /** False when a part of the WAL is gone. `writes` is empty then, and rules must assume the worst. */
  readonly isKnown: boolean;
  readonly writes: ReadonlyMap<string, readonly LaterWrite[]>;
  /** The writes to the mount's copies in other namespaces, and stranded writes. A rule takes only revocations from them. */
  readonly elsewhere: WritesSinceSnapshot['writes'];
  /** Notes for the operator about `elsewhere`. */
  readonly notes: readonly string[];
};

/** The context of a recovery rule: the live mount, its state in the snapshot, and the writes in between. */
export type RecoveryContext = Pick<
  Context,
  'env' | 'tx' | 'view' | 'mount' | 'caller' | 'sharesCredentials'
> & {
  /** The mount in the snapshot, with a read-only view. */
  readonly past: Pick<Context, 'view' | 'mount'> & { readonly time: number };
  readonly later: WritesSinceSnapshot;
  /** The operator wants back the access that was taken away since, as after a mass deletion. */
  readonly revives: boolean;
  /** As in `Context`, for the recovery of the whole mount, or of the item at this path below it. */
  readonly isGrantedByRoot: (path?: string) => Promise<boolean>;
  /** Reports to the operator what is not recovered. */
  readonly note: (text: string) => void;
  /** Whether the same recovery also writes the item at this path below the mount. */
  readonly isPlanned: (path: string) => boolean;
  /** What the caller's policies say about other paths below the mount. Parameter constraints count as a refusal to write. */
  readonly rights: Readonly<
    Record<'maySee' | 'mayWrite' | 'mayRecover' | 'isForbidden', (path: string) => Promise<boolean>>
  >;
};

/**
 * A note on a plan. With the effect `regains`, it says what gets access back. The other effects say why the result differs from
 * the snapshot, such as `kept` for a later change that stays. Without `path` it is about the item itself.
 */
export type Remark = {
  readonly effect: 'regains' | LeftOut['cause'];
  readonly reason: string;
  readonly path?: string;
  readonly kind?: string;
};

/** The context for recovering a whole mount. With `isCopy` the original mount still serves. */
export type MountRecoveryContext = RecoveryContext & { readonly isCopy: boolean };

export type RecoveryPlan = Pick<PutBackPlan, 'apply'> & {
  /** The current state, which the plan replaces; undefined if the item does not exist now. */
  readonly here: Bytes | undefined;
  readonly isSame: boolean;
  /** The document as the snapshot has it, if the plan gives it a later credential. */
  readonly withLaterCredential?: Bytes | undefined;
  /** The IDs of the identity groups that get a member back. */
  readonly rejoinedGroups?: readonly string[];
  readonly remarks?: readonly Remark[];
};

/** A kind of item that can be recovered individually. */
export type Recoverable = {
  readonly kind: string;
  /** The item's API path, relative to the mount, is this prefix and a name. */
  readonly folder: string;
  /** Its plan reads `later`. */
  readonly needsLater?: true;
  /** The item is a key. A copy can do what no reader of the original can, so copying needs `sudo` on the original. */
  readonly isKey?: true;
  /**
   * A placeholder for the result of the external call of the item's write, so that the write can be tested against parameter
   * constraints.
   */
  readonly trialResult?: unknown;
  /** Whether the item exists, for a kind whose deleted items still have rows. */
  readonly exists?: (past: RecoveryContext['past'], name: string) => Promise<boolean>;
  /** Returns the trace of the deletion of an item that no longer `exists`. */
  readonly deletion?: (past: RecoveryContext['past'], name: string) => Promise<DeletionTrace>;
  /** Plans the recovery of `from` as `to`. Returns undefined if the snapshot lacks `from`. It never deletes. */
  readonly plan: (at: RecoveryContext, from: string, to: string) => Promise<RecoveryPlan | undefined>;
};

/** Evidence of when a deletion happened: a stored time, or the key that it removed. */
export type DeletionTrace = { readonly time: number } | { readonly key: string };

/** The recovery rule of a key family: writes `key` into the recovered mount. `value` is that of the snapshot. */
export type RecoverKey = (
  at: MountRecoveryContext,
  key: string,
  value: Bytes | undefined,
) => Promise<void> | void;

/** How a backend's items, and whole mounts of it, are recovered. */
export type Recovery = {
  readonly items: (mount: MountEntry) => readonly Recoverable[];
  /** Returns the canonical path of an item or folder that has several. */
  readonly canonical?: (mount: MountEntry, path: string) => string;
  /** Prefixes of the keys that show every change below a canonical path. The default is all keys. */
  readonly compared?: (mount: MountEntry, path: string) => readonly string[];
  /** Returns a warning for the operator before the whole mount is recovered. */
  readonly caveat?: (at: MountRecoveryContext) => Promise<string | undefined> | string | undefined;
  /** Runs in the commit that mounts the recovered data. */
  readonly finish?: (at: MountRecoveryContext) => Promise<void> | void;
  /**
   * Present if the mount rotates credentials in another system, so it is never copied. Returns the accounts that only one mount
   * may manage.
   */
  readonly accounts?: (view: ReadTx) => Promise<readonly string[]>;
};

/** The last value of `key`, even if it was deleted afterwards. */
export function lastStored(
  { writes }: WritesSinceSnapshot,
  key: string,
  value: Bytes | undefined,
): Bytes | undefined {
  return writes.get(key)?.findLast((write) => write.value !== undefined)?.value ?? value;
}

/** Recovers the value of the snapshot. */
export const asInSnapshot: RecoverKey = ({ view }, key, value) => {
  if (value !== undefined) view.put(key, value);
};

/** Recovers the last value, even if it was deleted afterwards. For what must not be forgotten, such as a revocation. */
export const asLastStored: RecoverKey = (at, key, value) =>
  asInSnapshot(at, key, lastStored(at.later, key, value));

/** Recovers the state after the last write, so a later deletion stays final. */
export const asLastWritten: RecoverKey = (at, key, value) =>
  asInSnapshot(at, key, (at.later.writes.get(key)?.at(-1) ?? { value }).value);

/** Recovers the last value of an entry of the snapshot. An entry that was created later is recovered only if it was not deleted. */
export const asLastReplaced: RecoverKey = (at, key, value) =>
  (value ? asLastStored : asLastWritten)(at, key, value);

/** Stores nothing, but causes the later writes to be collected for the rule of another family. */
export const readByOthers: RecoverKey = () => undefined;

/** Applies `rule` only if the later writes are known. For entries that are unsafe without them. */
export function ifKnown(rule: RecoverKey): RecoverKey {
  return (at, key, value) => (at.later.isKnown ? rule(at, key, value) : undefined);
}

/** Whether `writes` has every write to these keys, in any namespace. */
export function hasAllWrites({ isKnown, elsewhere }: WritesSinceSnapshot, keys: RegExp): boolean {
  return isKnown && ![...elsewhere.keys()].some((key) => keys.test(key));
}

/** Runs a recovery rule as in an empty mount, and returns what it would store at `key`. Nothing is written. */
export async function recoveredValue(
  recover: RecoverKey | undefined,
  at: RecoveryContext & { readonly isCopy?: boolean },
  key: string,
  value: Bytes | undefined,
): Promise<Bytes | undefined> {
  const entries = new Map<string, Bytes>();
  const view: Tx = {
    get: async (one) => entries.get(one),
    async parsed(one, parse) {
      const stored = entries.get(one);
      return stored && parse(stored);
    },
    list: async () => [],
    scan: async () => [],
    put: (one, stored) => void entries.set(one, stored),
    delete: (one) => void entries.delete(one),
    afterCommit: () => undefined,
  };
  await recover?.({ isCopy: false, ...at, view }, key, value);
  return entries.get(key);
}

/** Builds the put-back context for a recovery, in which this cluster may have changed every row. */
export function putBackContextFor(
  at: Pick<RecoveryContext, 'env' | 'tx' | 'view' | 'mount'>,
  rows: LostRows,
  related: RelatedRows = new RelatedRows(),
): PutBackContext {
  const touched = new Set(rows.keys());
  return { ...at, untouched: false, touched, isNew: false, wasPutBack: false, firstVersions: rows, related };
}

/** Plans to write `rows` by the put-back rule of the first one, which keeps indexes and schedules consistent. */
export async function planByRule(
  at: RecoveryContext,
  rules: readonly LostRule[],
  rows: LostRows,
): Promise<RecoveryPlan | undefined> {
  const [key, value] = onlyRow(rows);
  const rule = rules.find(
    (one): one is PutBack => 'plan' in one && one.pathOf(key, at.mount, () => value) !== undefined,
  );
  const plan = await (rule?.plan ?? copyRows)(putBackContextFor(at, rows), rows);
  return plan && { here: await at.view.get(key), isSame: plan.state === 'same', apply: plan.apply };
}

type DocumentOptions<T> = {
  /** The put-back rules, where storing the document is not enough. */
  readonly rules?: readonly LostRule[];
  /** The embedded credentials, for which a later replacement is kept. */
  readonly embeds?: CredentialFields<T>;
  /** Returns the fields that must differ from the snapshot. */
  readonly changed?: (facts: { env: Env; here: T | undefined; isCopy: boolean }) => Partial<T> | undefined;
};

/** Declares items that are one JSON document each, at `<stored><name>`. */
export function recoverableDocuments<T extends object>(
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
        ...keptRemarks(value === original, 'It keeps the credential that replaced the one of the snapshot.'),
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
      const plan = await planByRule(at, rules, new Map([[stored + to, jsonEntry(document)]]));
      const isUnchanged = isCopy || sameJson(document, parseJsonEntry(original));
      return plan && { ...plan, remarks, withLaterCredential: isUnchanged ? undefined : original };
    },
  };
}

/** Throws Refusal 400 if an item would be recovered under a new name. */
export function requireSameName(from: string, to: string, why: string): void {
  if (from !== to) throw badRequest(`it cannot be recovered under a new name: ${why}`);
}

/** The remarks of a plan that keeps a later change, if there was one. */
export function keptRemarks(isAsInSnapshot: boolean, reason: string): readonly Remark[] {
  return isAsInSnapshot ? [] : [{ effect: 'kept', reason }];
}
