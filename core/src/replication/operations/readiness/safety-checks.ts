/**
 * Readiness checks for a primary with a write lease or synchronous replication. They fail while it refuses writes, and warn while
 * an operator has suspended the requirement so that it writes without its secondaries.
 */
import { WRITES } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import type { WriteGuard } from '../../dr/safety/write-guard.ts';

/**
 * Returns a check only if writes are blocked or the requirement is suspended. `guard` enforces both features. It is *on
 * probation* while its write lease has lapsed, as after a restart, and will return without an operator.
 */
export async function safetyChecks(guard: WriteGuard): Promise<readonly Check[]> {
  const blockage = await guard.blockage();
  if (blockage !== undefined) {
    const remedy = guard.isOnProbation()
      ? 'Wait, or reconnect the secondaries.'
      : 'Reconnect the secondaries. If none was promoted, "holdfast operator dr safety -suspend" resumes writes without them.';
    return [WRITES.stop(blockage, remedy)];
  }
  if (guard.suspension() === undefined) return [];
  const reason = 'A suspension lets this primary write without its secondaries.';
  return [WRITES.warn(reason, 'It ends when they have caught up.')];
}
