/** Derives readiness checks from this node's fitness: the causes for which its self-tests find that it cannot serve. Pure. */

import type { Check } from '@holdfast/api/failover';
import type { Cause } from '../../../model/ha/fitness.ts';
import { finding } from '../findings/table.ts';

/**
 * Returns a check with `state` for each cause that no other check covers. `whySiteUnfit` is set if no other node of this cluster
 * can take over.
 */
export function fitnessChecks(
  causes: readonly Cause[],
  whySiteUnfit: string | undefined,
  state: 'warn' | 'stop',
): readonly Check[] {
  const isAlone = whySiteUnfit !== undefined;
  return causes
    .filter((cause) => cause === 'audit' || cause === 'commits' || cause === 'storage')
    .map((cause) => finding(state === 'stop' ? `${cause}-unfit` : `${cause}-unfit-if-promoted`, { isAlone }));
}
