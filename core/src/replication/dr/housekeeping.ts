/** Periodic work in every role: reviews the write guard, deletes spent key notes, trims the WAL and stores the last quorum. */

import { LOG_RETAINED_BYTES_MAX } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import type { Scope } from '../../base/scope.ts';
import type { Follower } from '../sync/retention.ts';
import { trimLog } from '../sync/trim-log.ts';
import { saveLastQuorum } from './keys/last-quorum.ts';
import type { DrParts } from './parts.ts';

const HOUSEKEEPING_MS = 5000;

/** Runs until `scope` ends. `followers` tells what the secondaries still need of the WAL. */
export function runHousekeeping(
  { deps, log, guard, keys }: DrParts,
  scope: Scope,
  followers: () => Promise<readonly Follower[]>,
): void {
  const { env, barrier, config } = deps;
  repeat(scope, env.timers, HOUSEKEEPING_MS, {
    async run() {
      await guard.review();
      await keys.sweep();
      const readers = [...(await followers()), ...((await deps.logReaders?.()) ?? [])];
      await trimLog(env, barrier.ledger, readers, config.logRetainedBytesMax ?? LOG_RETAINED_BYTES_MAX);
      await saveLastQuorum(deps);
    },
    failed: (error) => log.write('error', 'could not trim the WAL; retrying', { error: String(error) }),
  });
}
