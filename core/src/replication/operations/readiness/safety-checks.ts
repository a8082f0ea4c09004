/**
 * Readiness checks for a primary with a write lease or synchronous replication. They fail while it refuses writes, and warn while
 * an operator has suspended the requirement so that it writes without its secondaries.
 */

import type { Check } from '@holdfast/api/failover';
import type { WriteGuard } from '../../dr/safety/write-guard.ts';
import { finding } from '../findings/table.ts';

/**
 * Returns a check only if writes are blocked or the requirement is suspended. `guard` enforces both features. It is *on
 * probation* while its write lease has lapsed, as after a restart, and will return without an operator.
 */
export async function safetyChecks(guard: WriteGuard): Promise<readonly Check[]> {
  const blockage = await guard.blockage();
  if (blockage !== undefined)
    return [finding('writes-blocked', { blockage, isOnProbation: guard.isOnProbation() })];
  return guard.suspension() === undefined ? [] : [finding('safety-suspended')];
}
