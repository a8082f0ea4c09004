/**
 * Periodic work in every DR role: re-evaluates the write lease and synchronous mode, deletes the notes of key material that
 * secondaries have confirmed, trims and purges the WAL, drops stranded sets that hold nothing more, and stores when a quorum of key shares was last used and which versions
 * are running.
 */

import { Jobs } from '../../base/jobs.ts';
import { LOG_RETAINED_BYTES_MAX } from '../../base/limits.ts';
import { orAborted, type Scope } from '../../base/scope.ts';
import { reviewOf } from '../skeleton/stranded/review.ts';
import { dropStranded, listStranded } from '../skeleton/stranded/set.ts';
import { eraseDiscarded, purgeWhenDue } from '../sync/purge.ts';
import type { WalFollower } from '../sync/retention.ts';
import { trimLog } from '../sync/trim-log.ts';
import { saveLastQuorum } from './keys/last-quorum.ts';
import type { DrParts } from './parts.ts';

const HOUSEKEEPING_MS = 5000;

/** Runs until `scope` ends. `followers` returns what the secondaries still need of the WAL. */
export function runHousekeeping(
  { deps, log, guard, keys, stranded }: DrParts,
  scope: Scope,
  followers: () => Promise<readonly WalFollower[]>,
): void {
  const { env, barrier, config } = deps;
  const jobs = new Jobs(env, 'replication', scope);
  let isPurging = false;
  const deleteCopies = async () => {
    const hadAny = (await deps.purgeStranded?.()) === true;
    if (hadAny) await stranded.recount();
    return hadAny;
  };
  const purgeAll = async (readers: readonly WalFollower[]) => {
    const result = await eraseDiscarded(barrier);
    if (result !== undefined) log.write('info', 'purged the data of an unfinished initial sync', { result });
    return purgeWhenDue(barrier, readers, deleteCopies);
  };
  // Runs concurrently, so that the other work does not wait for a compaction.
  const purge = (readers: readonly WalFollower[]) => {
    isPurging = true;
    jobs.once({
      name: 'purge the WAL',
      failure: ['warn', 'could not purge the WAL; retrying'],
      async run(signal) {
        const result = await orAborted(purgeAll(readers), signal).finally(() => {
          isPurging = false;
        });
        if (result !== undefined) log.write('info', 'purged the data of filtered mounts', { result });
      },
    });
  };
  // A set goes only in the second round that finds it empty, so that the primary has learned its size from a heartbeat.
  let empty: readonly string[] = [];
  const dropEmptySets = async () => {
    const before = empty;
    empty = await barrier.read(async (tx) => {
      const ids: string[] = [];
      for (const set of await listStranded(tx)) if ((await reviewOf(tx, set))?.isEmpty) ids.push(set.id);
      return ids;
    });
    for (const id of empty.filter((one) => before.includes(one))) {
      await dropStranded(barrier, id);
      await stranded.recount();
      log.write('info', 'dropped a stranded set that holds nothing more', { set: id });
    }
  };
  jobs.every(HOUSEKEEPING_MS, {
    name: 'trim the WAL',
    async run() {
      await guard.review();
      await keys.sweep();
      const readers = [...(await followers()), ...((await deps.logReaders?.()) ?? [])];
      for (const { needs } of barrier.ledger.logReaders) readers.push({ needs, silentMs: 0 });
      await trimLog(env, barrier.ledger, readers, config.logRetainedBytesMax ?? LOG_RETAINED_BYTES_MAX);
      if (!isPurging) purge(readers);
      await saveLastQuorum(deps);
      await dropEmptySets();
    },
    failure: ['error', 'could not trim the WAL; retrying'],
  });
}
