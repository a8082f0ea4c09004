/**
 * Delays what a performance primary sends to its performance secondaries when it is a DR primary too. A secondary serves whatever
 * it receives, so nothing is sent before this cluster would rely on it itself:
 *
 *   key material         waits until DR replication lets this cluster use it (invariant R34); in synchronous mode that may last as long as the DR outage
 *   any other write      waits until the DR secondaries have it, or its writer has stopped waiting for them
 *   everything           waits until the startup check for a newer primary has ended (invariant R8), and is not sent while `stop_reads` is in effect
 */

import type { Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { PerformanceDeps } from '../deps.ts';
import { mountOfKey } from '../filters/selection.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** Waits until this cluster serves reads. Throws Fault if it does not. */
export async function awaitService({ dr }: PerformanceDeps, signal: Signal): Promise<void> {
  const settled = dr.settled();
  if (settled !== undefined) await orAborted(settled, signal);
  if (dr.service() !== 'serving') throw new Fault(PERFORMANCE_TEXT.outOfService);
}

/** Resolves when the writes of `keys`, or of all keys, up to the WAL entry `last` may be sent. Throws as `awaitService`. */
export async function awaitDrDurability(
  deps: PerformanceDeps,
  keys: readonly string[] | undefined,
  last: Pick<Head, 'index' | 'time'>,
  signal: Signal,
): Promise<void> {
  if (deps.dr.mode() !== 'primary') return;
  await deps.dr.awaitDurable({ keys, last, demandsOf: (some) => demandsOf(deps, some) }, signal);
  await awaitService(deps, signal);
}

/** Whether every DR secondary has all of this cluster's writes, after a short wait for the connected ones. */
export async function isReplicatedToDr({ dr, barrier }: PerformanceDeps): Promise<boolean> {
  if (dr.mode() !== 'primary') return true;
  const { index } = barrier.ledger.head();
  const drMembers = (await dr.members()).filter(({ isSecondary }) => isSecondary);
  const allHaveIndex = () =>
    drMembers.every(({ clusterId }) =>
      dr.secondaries().some((one) => one.clusterId === clusterId && one.durable >= index),
    );
  if (!allHaveIndex() && dr.isFollowed()) await dr.until(allHaveIndex, 2 * HEARTBEAT_MS);
  return allHaveIndex();
}

/**
 * Returns a warning if this cluster has DR secondaries but none is connected, because a failover could then lose a revocation or
 * a paths filter.
 */
export async function unreplicatedWarning({ dr }: PerformanceDeps): Promise<string | undefined> {
  const hasSecondary = (await dr.members()).some(({ isSecondary }) => isSecondary);
  return hasSecondary && !dr.isFollowed() ? PERFORMANCE_TEXT.notOnDrSecondary : undefined;
}

function demandsOf({ barrier }: PerformanceDeps, keys: readonly string[]) {
  return barrier.read(async (tx) => {
    const demands = [];
    for (const uuid of new Set(keys.map(mountOfKey))) {
      const mount =
        uuid === undefined
          ? undefined
          : ((await mountByUuid(tx, { table: 'mounts', local: false }, uuid)) ??
            (await mountByUuid(tx, { table: 'auth', local: false }, uuid)));
      demands.push({ path: mount ? mountRequestPath(mount) : '', secondaries: mount?.config.durability });
    }
    return demands;
  });
}
