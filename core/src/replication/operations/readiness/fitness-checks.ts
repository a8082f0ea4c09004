/** Derives readiness checks from this node's fitness: the causes for which its self-tests find that it cannot serve. Pure. */
import { AUDIT, DISK, STORAGE } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { CAUSES, type Cause } from '../../../model/ha/fitness.ts';

/** The check for each cause. Causes that are not listed are covered by other checks. */
const CHECKS: { readonly [cause in Cause]?: typeof AUDIT | typeof STORAGE | typeof DISK } = {
  audit: AUDIT,
  commits: STORAGE,
  storage: DISK,
};

/** Returns a check with `state` for each cause. `whySiteUnfit` is set if no other node of this cluster can take over. */
export function fitnessChecks(
  causes: readonly Cause[],
  whySiteUnfit: string | undefined,
  state: 'warn' | 'stop',
): readonly Check[] {
  const others = whySiteUnfit === undefined ? '' : ' No other node of this cluster can take over.';
  // Only a cluster that serves no clients gets a warning.
  const effect = state === 'warn' ? ' Requests to this node would fail after a promotion.' : '';
  return causes.flatMap((cause) => {
    const { reason, remedy } = CAUSES[cause];
    return (
      CHECKS[cause]?.of('this node')[state](`This node is unfit: ${reason}.${others}${effect}`, remedy) ?? []
    );
  });
}
