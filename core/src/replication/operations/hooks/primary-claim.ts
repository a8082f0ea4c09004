/**
 * Decides whether this cluster may tell a hook that it is the primary. That notification is called the claim here. A cluster that
 * was down or partitioned may have been replaced without knowing it, and its event would draw the clients back. So a late event,
 * which is not sent promptly after the role change, needs evidence: an exclusive write lease, or a new heartbeat from each
 * secondary that could have been promoted. After a failover there is no secondary to wait for.
 */
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import type { Dr } from '../../dr/dr.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import type { EnrolledSecondary } from '../../link/enroll/registry.ts';
import type { Performance } from '../../performance/performance.ts';
import { SECONDARIES } from '../../performance/rows.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';

export const HEARTBEAT_AGE_MS_MAX: number = 3 * HEARTBEAT_MS;

type Session = { readonly connected: boolean; readonly lastHeardMonotonic: number };

/**
 * Returns what the claim must wait for, or undefined if it may be sent. `lateSince` is the monotonic time at which a late event
 * became due.
 */
export async function obstacleToClaim(
  { deps, state, guard, roles }: Dr,
  performance: Performance,
  kind: ReplicationKind,
  lateSince: number | undefined,
): Promise<string | undefined> {
  const primary = kind === 'dr' ? roles.primary() : performance.roles.primary();
  if (primary === undefined || (state.settled() ?? primary.settled()) !== undefined)
    return 'waiting for the primary role to start';
  if (!guard.mayWrite()) return 'waiting for the write lease';
  if (lateSince === undefined) return undefined;

  const since = Math.max(lateSince, deps.env.clock.monotonic() - HEARTBEAT_AGE_MS_MAX);
  const silentOf = (all: readonly EnrolledSecondary[], sessionOf: (id: string) => Session | undefined) => {
    const responding = all.filter(({ id }) => {
      const session = sessionOf(id);
      return session?.connected === true && session.lastHeardMonotonic >= since;
    });
    // A cluster may be enrolled under several IDs.
    return all.filter(
      ({ usedBy }) => usedBy !== undefined && !responding.some((one) => one.usedBy === usedBy),
    );
  };
  const lease = guard.lease();
  const isExclusive = lease?.state === 'held' && lease.exclusive;
  const [silent] = await deps.barrier.read(async (tx) => [
    ...silentOf(isExclusive ? [] : await listSecondaries(tx), (id) =>
      state.sessions().find((one) => one.id === id),
    ),
    ...silentOf(kind === 'dr' ? [] : await SECONDARIES.list(tx), (id) =>
      performance.roles.primary()?.session(id),
    ),
  ]);
  return silent && `waiting for the secondary "${silent.id}", which may have been promoted`;
}
