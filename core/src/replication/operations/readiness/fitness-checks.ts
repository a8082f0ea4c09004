/** Derives readiness checks from this node's fitness: the causes for which its self-tests find that it cannot serve. Pure. */
import type { Check, CheckName, CheckState } from '@holdfast/api/failover';
import { CAUSES, type Cause } from '../../../model/ha/fitness.ts';

/** The name of the check for each cause. Causes that are not listed are covered by other checks. */
const NAMES: { readonly [cause in Cause]?: CheckName } = {
  audit: 'audit',
  commits: 'storage',
  storage: 'disk',
};

/** Returns a check with `state` for each cause. `whySiteUnfit` is set if no other node of this cluster can take over. */
export function fitnessChecks(
  causes: readonly Cause[],
  whySiteUnfit: string | undefined,
  state: CheckState,
): readonly Check[] {
  const others = whySiteUnfit === undefined ? '' : ' No other node of this cluster can take over.';
  // Only a cluster that serves no clients gets a warning.
  const effect = state === 'warn' ? ' Requests to this node would fail after a promotion.' : '';
  return causes.flatMap((cause) => {
    const [name, { reason, remedy }] = [NAMES[cause], CAUSES[cause]];
    return name === undefined
      ? []
      : [
          {
            name,
            subject: 'this node',
            state,
            reason: `This node is unfit: ${reason}.${others}${effect}`,
            remedy,
          },
        ];
  });
}
