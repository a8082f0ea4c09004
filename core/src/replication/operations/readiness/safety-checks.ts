/** The readiness of a primary with a write lease or synchronous mode: it refuses writes, or accepts them without its secondaries. */
import type { Check } from '@holdfast/api/failover';
import type { WriteGuard } from '../../dr/safety/write-guard.ts';
import { stop, warn } from './check.ts';

export async function safetyChecks(guard: WriteGuard): Promise<readonly Check[]> {
  const blockage = await guard.blockage();
  if (blockage !== undefined) {
    const remedy = guard.isOnProbation()
      ? 'Wait, or reconnect the secondaries.'
      : 'Reconnect the secondaries. If none was promoted, "holdfast operator dr safety -suspend" resumes writes without them.';
    return [stop('link', 'writes', blockage, remedy)];
  }
  if (guard.suspension() === undefined) return [];
  const reason = 'A suspension lets this primary write without its secondaries.';
  return [warn('link', 'writes', reason, 'It ends when they have caught up.')];
}
