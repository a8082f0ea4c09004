/** Put-back for the GitHub auth method: decides whether a team or user mapping that a failover lost took access away. */

import { onlyRow, type Restrictions } from '../../../model/logical/lost-writes.ts';
import { roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { type Mapping, policiesIn } from './mappings.ts';

/**
 * Reports the lost write as a restriction, which is a write that took access away, unless the lost mapping only grants more than
 * this cluster's. The result `[{}]` is one restriction without further details. A new mapping can restrict too: its users can log
 * in without it, and its policy may deny.
 */
export const restrictions: Restrictions = async ({ tx, view }, rows) => {
  const [key, lost] = onlyRow(rows);
  const currentPolicies = policiesIn(await getJson<Mapping>(view, key));
  const lostPolicies = policiesIn(lost && parseJsonEntry<Mapping>(lost));
  return (await roleOnlyWidens(tx, { policies: currentPolicies }, { policies: lostPolicies })) ? [] : [{}];
};
