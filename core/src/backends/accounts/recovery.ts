/**
 * Recovery of items that rotate credentials in an external system. That system has the password that was set last, so a
 * connection or a static role is recovered as it was last stored. `later` has the writes made after the snapshot, where they are
 * known. The agenda (the schedule of background tasks) is not recovered; the job reschedules every task.
 */

import type { Bytes } from '../../base/bytes.ts';
import { sameJson } from '../../base/json.ts';
import { namespacePath } from '../../base/namespace.ts';
import type { LostRule } from '../../model/logical/lost-writes.ts';
import {
  asInSnapshot,
  asLastStored,
  lastStored,
  planByRule,
  type Recoverable,
  type RecoverKey,
  type Recovery,
  requireSameName,
} from '../../model/logical/recovery.ts';
import type { Json } from '../../model/logical/request.ts';
import { ifRestored, lastValue, type RestoreKey } from '../../model/logical/restore.ts';
import { jsonEntry, parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { Password } from './password.ts';
import { ensureSeed } from './seed.ts';

const OLD_CREDENTIALS =
  'Its credentials are those of the snapshot. If they were rotated later, set or rotate them again.';

/**
 * Recovers a password as it was last stored. It is marked as unverified if the later writes are unknown, or if a stranded write
 * or a copy of the mount has changed it.
 */
export const recoverPassword: RecoverKey = (at, key, value) =>
  at.later.isKnown && !at.later.elsewhere.has(key)
    ? asLastStored(at, key, value)
    : asInSnapshot(at, key, inDoubt(lastStored(at.later, key, value)));

/**
 * A restore keeps the last password of a static role, whose documents are stored below `roles`. The engine could otherwise set a
 * replaced one again. The password of a role that was given another account stays behind with that change.
 */
export function restoreStaticPassword(roles: string): RestoreKey {
  const accountOf = (stored: Bytes | undefined) => {
    const role = stored && parseJsonEntry<Json>(stored);
    return ['connection', 'username', 'dn'].map((field) => role?.[field]);
  };
  return ifRestored(async (at, key, value) => {
    const role = roles + key.slice('password/static/'.length);
    if (sameJson(accountOf(await at.view.get(role)), accountOf(await lastValue(at, role))))
      await at.putBack(key, lastStored(at.later, key, value));
  });
}

/**
 * Recovers the mount's secret seed. Passwords derive from it, so a namespace and its copy must not share one: they could compute
 * each other's.
 */
export const recoverSeed: RecoverKey = (at, key, value) =>
  namespacePath(at.mount.namespace) === namespacePath(at.past.mount.namespace)
    ? asInSnapshot(at, key, value)
    : ensureSeed(at.view, at.env.entropy);

/** Recovers the last version of a document that belongs with a password. One that was created after the snapshot is not recovered. */
export const asLastConfigured: RecoverKey = (at, key, value) => value && asLastStored(at, key, value);

/**
 * Recovers the settings that accompany a password. The last password must not be sent to a former address or user, so the last
 * settings are kept if `accountOf` has changed.
 */
export function withLastAccount<T>(accountOf: (settings: T) => unknown): RecoverKey {
  return ({ view, later }, key, value) => {
    if (value === undefined) return;
    const last = lastStored(later, key, undefined) ?? value;
    const isSameAccount = sameJson(accountOf(parseJsonEntry<T>(value)), accountOf(parseJsonEntry<T>(last)));
    view.put(key, isSameAccount ? value : last);
  };
}

/**
 * Recovery settings that all account engines share. `caveat` warns that the credentials may be outdated when the writes after the
 * snapshot are unknown.
 */
export const ACCOUNT_RECOVERY: Required<Pick<Recovery, 'caveat' | 'accounts'>> = {
  caveat: ({ later }) => (later.isKnown ? undefined : OLD_CREDENTIALS),
  accounts: async () => [],
};

/**
 * Describes recoverable documents at `<stored><name>` with a password at `password/<task>/<name>`. Their put-back rule keeps the
 * newer password.
 */
export function accountHolders(
  { kind, folder, stored, task }: Pick<Recoverable, 'kind' | 'folder'> & { stored: string; task: string },
  rules: readonly LostRule[],
): Recoverable {
  return {
    kind,
    folder,
    needsLater: true,
    async plan(at, from, to) {
      requireSameName(from, to, 'two roles would rotate one account');
      if ((await at.past.view.get(stored + from)) === undefined) return undefined;
      const isDeleted = (await at.view.get(stored + from)) === undefined;
      if (isDeleted && !at.later.isKnown) at.note(OLD_CREDENTIALS);
      const rows = new Map<string, Bytes | undefined>();
      for (const key of [stored + from, `password/${task}/${from}`]) {
        const value = await at.past.view.get(key);
        rows.set(key, isDeleted ? lastStored(at.later, key, value) : value);
      }
      return planByRule(at, rules, rows);
    },
  };
}

/** Marks a stored password as unverified, so that the engine checks it as after a failover. */
function inDoubt(stored: Bytes | undefined): Bytes | undefined {
  return stored && jsonEntry({ ...parseJsonEntry<Password>(stored), epoch: '' } satisfies Password);
}
