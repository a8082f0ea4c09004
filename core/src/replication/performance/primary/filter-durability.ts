/**
 * Delays the response to a change of a paths filter until no failover or promotion can undo it. To *pause* a secondary is to send
 * it no data until an operator has confirmed its filter. The change takes effect with its commit, and is acknowledged when
 * either:
 *
 *   -  the filter's own secondary has it, and will report it to the next primary (`../filters/lost-filters.ts`) or be paused, or
 *   -  every other performance secondary has it, and every DR secondary has it or will pause the link (`absences.ts`).
 *
 * A secondary in its initial sync cannot be promoted, and counts as having the change once its sync cannot finish without it.
 *
 * If no secondary has ever used the filter's ID here, a timeout only warns. A secondary that activates here later receives the
 * filter, which meets the first condition. If another cluster takes over first, it needs an operator's decision if it knows the
 * ID, and a new activation token otherwise (docs/decisions/0093-lost-filters.md).
 */

import { Refusal } from '../../../base/refusal.ts';
import { isOpen } from '../../../model/mounts/merged-filters.ts';
import { findFilter } from '../../../model/mounts/paths-filter.ts';
import type { PerformanceDeps } from '../deps.ts';
import { SECONDARIES } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import type { PerformancePrimaryRole } from './primary-role.ts';
import { wasRevoked } from './revoked-ids.ts';

/** Longer than a secondary needs to reconnect after a change of the active node. */
const WAIT_MS_MAX = 5000;

/**
 * Waits until the changed filter of `id` can no longer be lost. Call it after the commit. Returns warnings, or throws Refusal 504
 * on a timeout.
 */
export async function awaitFilterDurability(
  deps: PerformanceDeps,
  role: PerformancePrimaryRole,
  id: string,
): Promise<readonly string[]> {
  const { barrier, dr } = deps;
  const index = role.lastShared();
  const filter = await barrier.read((tx) => findFilter(tx, id));
  const enrolled = await barrier.read((tx) => SECONDARIES.list(tx));
  const activated = enrolled.filter(({ usedBy }) => usedBy !== undefined).map((one) => one.id);
  if (filter === undefined || isOpen(filter)) return [];
  const drSecondaries = (await dr.members()).filter(({ isSecondary }) => isSecondary);
  const hasApplied = (secondary: string) => (role.session(secondary)?.applied ?? -1) >= index;
  const hasStaged = (secondary: string) => (role.session(secondary)?.heartbeat?.stagedIndex ?? -1) >= index;
  const behind = () => {
    const pausesFrom = role.absences.recordedAt(id) ?? index;
    const safe = dr.secondaries().filter(({ durable }) => durable >= Math.min(index, pausesFrom));
    return drSecondaries.filter(({ clusterId }) => !safe.some((one) => one.clusterId === clusterId));
  };
  const unconfirmed = () => [
    ...behind().map(({ name }) => `DR secondary "${name}"`),
    ...activated
      .filter((other) => other !== id && !hasApplied(other) && !hasStaged(other))
      .map((other) => `performance secondary "${other}"`),
  ];
  const isSafe = () => hasApplied(id) || unconfirmed().length === 0;
  await dr.until(isSafe, WAIT_MS_MAX);
  if (isSafe()) return [];
  const missing = unconfirmed().join(', ');
  const mayConnect = await barrier.read(
    async (tx) => (await SECONDARIES.find(tx, id))?.usedBy !== undefined || (await wasRevoked(tx, id)),
  );
  if (mayConnect) throw new Refusal(504, PERFORMANCE_TEXT.filterUnconfirmed(missing));
  return [PERFORMANCE_TEXT.futureFilterUnconfirmed(id, missing)];
}
