/** The detail added to a refusal that `force` can override: which cluster serves instead, and what forcing would lose. */

import type { DrContext } from '../context.ts';
import type { Command, Role } from '../role.ts';
import { outlookSummary, promotionOutlook } from './outlook.ts';
import { describePrimary, type ServingFacts, servingClusterOf, servingFacts } from './serving.ts';

/**
 * Returns the detail for a cluster that was fenced or replaced by a promotion, and '' for any other. Vault's own messages stay
 * unchanged, because clients compare them.
 */
export function refusalDetailFor(facts: ServingFacts & { readonly role: Role }, command: Command): string {
  const { role } = facts;
  if (role !== 'fenced' && role !== 'replaced') return '';
  const serving = servingClusterOf(facts);
  if (serving === undefined) return '';
  return command === 'promote'
    ? outlookSummary(promotionOutlook({ ...facts, serving }))
    : describePrimary(serving);
}

/** Like `refusalDetailFor`, for the current state of this cluster. */
export function refusalDetailOf(dr: DrContext, command: Command): string {
  return refusalDetailFor({ ...servingFacts(dr), role: dr.state.role() }, command);
}
