/**
 * User lockout: too many consecutive wrong passwords or secret IDs lock a user out for a while.
 *
 * Failed attempts cause no writes: they are counted in memory. One entry is written when an existing user is locked out, and
 * further attempts are not evaluated until the lock ends. An unknown name is locked in memory only: clients see no difference,
 * and a list of names cannot fill the WAL.
 */

import { messageOf } from '@holdfast/api/values';
import type { Env } from '../../../base/env.ts';
import { LOCKOUT_NAMES_MAX } from '../../../base/limits.ts';
import type { Namespace } from '../../../base/namespace.ts';
import { SharedCache } from '../../../base/shared-cache.ts';
import { ownerOf } from '../../../base/shares.ts';
import { nowFor } from '../../../base/steady-clock.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import { dropLock, getLock, type Lock, putLock } from './locks.ts';
import type { LockoutSettings } from './settings.ts';

/** A login attempt: the user and the mount. */
export type Attempt = {
  /** The mount's accessor. */
  readonly accessor: string;
  readonly namespace?: Namespace | undefined;
  readonly user: string;
  readonly settings: LockoutSettings;
};

export interface Lockout {
  /** Whether the user is locked out now. */
  isLocked(tx: Tx, attempt: Attempt): Promise<boolean>;
  /** Whether failures are counted against the user, however old. */
  hasFailures(attempt: Attempt): boolean;
  /**
   * Counts a failure, and stores the lock if it locks a `known` user out. Returns false if the user was locked out during the
   * attempt, in which case the response must reveal nothing about the credentials.
   */
  failed(store: Store, attempt: Attempt, known: boolean): Promise<boolean>;
  /** Called in the transaction of a successful login. Resets the failure count once it is durable. */
  succeeded(tx: Tx, attempt: Attempt): Promise<void>;
  /** Ends the lock of a user, within `tx`. */
  unlock(tx: Tx, accessor: string, user: string): void;
}

type Failures = { readonly count: number; readonly last: number; readonly lockedUntil: number };

/** A longer name counts as several. */
const NAME_CHARACTERS = 256;

export function createLockout(env: Env): Lockout {
  /** Guesses at one mount must not make the node forget those at another, nor invented names those at a real user. */
  const ofUsers = new SharedCache<Failures>(LOCKOUT_NAMES_MAX);
  const ofOthers = new SharedCache<Failures>(LOCKOUT_NAMES_MAX);
  const failuresOf = (key: string) => ofUsers.get(key) ?? ofOthers.get(key);
  const forget = (key: string) => {
    ofUsers.delete(key);
    ofOthers.delete(key);
  };
  const keyOf = (accessor: string, user: string) => `${accessor}/${user}`;

  async function storeLock(store: Store, accessor: string, lock: Lock): Promise<void> {
    try {
      await store.transact(async (tx) => putLock(tx, env, accessor, lock));
    } catch (failure) {
      // The lock still holds in memory, and the client should get its login's own error.
      const reason = messageOf(failure);
      env.log
        .named('core')
        .write('warn', 'could not store a lockout: it lasts only until this process exits', { reason });
    }
  }

  return {
    async isLocked(tx, { accessor, user }) {
      const { lockedUntil = 0, last = 0 } = failuresOf(keyOf(accessor, user)) ?? {};
      if (lockedUntil > nowFor(env.clock, last)) return true;
      const { until = 0, since = 0 } = (await getLock(tx, env, accessor, user)) ?? {};
      return until > nowFor(env.clock, since);
    },

    hasFailures: ({ accessor, user }) => failuresOf(keyOf(accessor, user)) !== undefined,

    async failed(store, { namespace, accessor, user, settings }, known) {
      const key = keyOf(accessor, user);
      const now = env.clock.now();
      const before = failuresOf(key);
      if (before !== undefined && before.lockedUntil > nowFor(env.clock, before.last)) return false;
      const again =
        before !== undefined && nowFor(env.clock, before.last) - before.last <= settings.counterResetMs;
      const count = (again ? before.count : 0) + 1;
      const locks = count >= settings.threshold;
      const until = locks ? now + settings.durationMs : 0;
      const cache = known ? ofUsers : ofOthers;
      forget(key);
      const weight = Math.ceil(key.length / NAME_CHARACTERS);
      cache.set(ownerOf(namespace, accessor), key, { count, last: now, lockedUntil: until }, weight);
      if (!locks) return true;
      env.log.named('core').write('warn', 'a user is locked out after too many failed logins', {
        mount_accessor: accessor,
        seconds: settings.durationMs / 1000,
      });
      if (known) await storeLock(store, accessor, { user, since: now, until });
      return true;
    },

    async succeeded(tx, { accessor, user }) {
      if ((await getLock(tx, env, accessor, user)) !== undefined) dropLock(tx, env, accessor, user);
      tx.afterCommit(() => forget(keyOf(accessor, user)));
    },

    unlock(tx, accessor, user) {
      dropLock(tx, env, accessor, user);
      tx.afterCommit(() => forget(keyOf(accessor, user)));
    },
  };
}
