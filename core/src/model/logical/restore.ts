/**
 * The rules for what a restore in place keeps of the writes that it undoes: revocations, replaced credentials and key versions.
 * They run on the restored data before it replaces the live data. Most take the value that a recovery would (recovery.ts), and
 * write it by the put-back rule of its key, which keeps indexes consistent.
 */

import { type Bytes, sameValue } from '../../base/bytes.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { LostRule } from './lost-writes.ts';
import {
  lastStored,
  type MountRecoveryContext,
  planByRule,
  type RecoverKey,
  type RecoveryContext,
  recoveredValue,
} from './recovery.ts';

/**
 * `view` is the restored mount. `later` has the writes since the restore point, or else their net effect. With `revives`, only the
 * rules of keys run.
 */
export type RestoreContext = MountRecoveryContext & {
  /** The mount in the live data. Undefined if it was disabled since. */
  readonly live: { readonly tx: ReadTx; readonly view: ReadTx } | undefined;
  /** The later writes may have been made in another namespace. */
  readonly isDisplaced?: boolean;
  /** Writes or deletes an entry by its put-back rule. */
  readonly putBack: (key: string, value: Bytes | undefined) => Promise<void>;
};

/** The restore rule of a key family, for a key that was written later. `value` is that of the restore point. */
export type RestoreKey = (at: RestoreContext, key: string, value: Bytes | undefined) => Promise<void> | void;

/** `rules` are the put-back rules of the mount. */
export function restoreContext(
  at: MountRecoveryContext,
  rules: readonly LostRule[],
  live: RestoreContext['live'],
): RestoreContext {
  return {
    ...at,
    live,
    async putBack(key, value) {
      const plan = await planByRule(at, rules, new Map([[key, value]]));
      if (plan?.isSame === false) await plan.apply();
    },
  };
}

/** Keeps the value that `recover` gives the key. If it gives none, the entry is deleted. */
export function asRecovered(recover: RecoverKey): RestoreKey {
  return async (at, key, value) => {
    const recovered = await recoveredValue(recover, at, key, value);
    if (!sameValue(recovered, value)) await at.putBack(key, recovered);
  };
}

/** Applies `rule` only to an entry that existed at the restore point. A credential that was issued later is undone. */
export function ifRestored(rule: RestoreKey): RestoreKey {
  return (at, key, value) => value && rule(at, key, value);
}

/** The rule for key material: a new key always stays, and the replacement of a key counts as a revocation. */
export function keepingKey(recover: RecoverKey): RestoreKey {
  return (at, key, value) =>
    value === undefined || !at.revives ? asRecovered(recover)(at, key, value) : undefined;
}

/**
 * The rule for a login that its deletion revokes, such as a user. One that was created again may be somebody else's, so it stays
 * as it is, and does not get the rights of its predecessor.
 */
export function endingWithDeletion(recover: RecoverKey): RestoreKey {
  return ifRestored((at, key, value) => {
    if (at.later.elsewhere.get(key)?.some((write) => write.value === undefined))
      return at.putBack(key, undefined);
    return wasDeleted(at, key)
      ? at.putBack(key, lastWritten(at, key, value))
      : asRecovered(recover)(at, key, value);
  });
}

/** The rule for something that works once, and is deleted by its use. */
export const unlessSpent: RestoreKey = ifRestored(async ({ live, view }, key) => {
  if ((await live?.view.get(key)) === undefined) view.delete(key);
});

/** Whether a write after the restore point deleted the key, even if another stored it again. */
export function wasDeleted({ later }: RecoveryContext, key: string): boolean {
  return later.writes.get(key)?.some(({ value }) => value === undefined) === true;
}

/** Whether the last write to the key deleted it. */
export function isDeleted({ later }: RecoveryContext, key: string): boolean {
  const last = later.writes.get(key)?.at(-1);
  return last !== undefined && last.value === undefined;
}

/** The state after the last write to the key. */
export function lastWritten(
  { later }: RecoveryContext,
  key: string,
  value: Bytes | undefined,
): Bytes | undefined {
  return (later.writes.get(key)?.at(-1) ?? { value }).value;
}

/** The last value that the key had, in the later writes or at the restore point. */
export async function lastValue({ later, past }: RecoveryContext, key: string): Promise<Bytes | undefined> {
  return lastStored(later, key, undefined) ?? past.view.get(key);
}
