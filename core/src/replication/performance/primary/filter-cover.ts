/**
 * A change of a paths filter takes effect with its commit, and is acknowledged only when no failover or promotion can lift it:
 *
 *   its own secondary has it, and will report it to the next primary (`../filters/lost-filters.ts`) or be paused, or
 *   every other performance secondary has it, and every DR secondary has it or will pause the link (`absences.ts`)
 *
 * Only the second can hold for an ID that is not activated yet. A secondary in its initial sync cannot be promoted, and counts
 * among the others as soon as it cannot finish without the change.
 */
import { Refusal } from '../../../base/refusal.ts';
import { isOpen } from '../../../model/mounts/merged-filters.ts';
import { findFilter } from '../../../model/mounts/paths-filter.ts';
import type { PerformanceDeps } from '../deps.ts';
import { guardsFilters } from '../filters/paused-links.ts';
import { SECONDARIES } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import type { PerformancePrimaryRole } from './primary-role.ts';

/** Longer than a secondary needs to reconnect after a change of the active node. */
const WAIT_MS_MAX = 5000;

/** After the commit that changed the filter of `id`. Refusal 504 when the time is up. */
export async function awaitFilterCover(
  deps: PerformanceDeps,
  role: PerformancePrimaryRole,
  id: string,
): Promise<void> {
  const { barrier, dr } = deps;
  const index = role.lastShared();
  const filter = await barrier.read((tx) => findFilter(tx, id));
  const enrolled = await barrier.read((tx) => SECONDARIES.list(tx));
  const activated = enrolled.filter(({ usedBy }) => usedBy !== undefined).map((one) => one.id);
  if (filter === undefined || isOpen(filter)) return;
  const drSecondaries = (await dr.members()).filter(({ isSecondary }) => isSecondary);
  const hasIt = (secondary: string) => (role.session(secondary)?.applied ?? -1) >= index;
  const willHaveIt = (secondary: string) => (role.session(secondary)?.heartbeat?.stagedIndex ?? -1) >= index;
  const unconfirmed = () => {
    const pausesFrom = role.absences.recordedAt(id) ?? index;
    const safe = dr
      .secondaries()
      .filter(
        ({ durable, features }) => durable >= index || (guardsFilters(features) && durable >= pausesFrom),
      );
    const performance = activated.filter((other) => other !== id && !hasIt(other) && !willHaveIt(other));
    const behind = drSecondaries.filter(({ clusterId }) => !safe.some((one) => one.clusterId === clusterId));
    return [
      ...behind.map(({ name }) => `DR secondary "${name}"`),
      ...performance.map((other) => `performance secondary "${other}"`),
    ];
  };
  const isSafe = () =>
    (hasIt(id) && guardsFilters(role.session(id)?.hello.features ?? [])) || unconfirmed().length === 0;
  await dr.until(isSafe, WAIT_MS_MAX);
  if (!isSafe()) throw new Refusal(504, PERFORMANCE_TEXT.filterUnconfirmed(unconfirmed().join(', ')));
}
