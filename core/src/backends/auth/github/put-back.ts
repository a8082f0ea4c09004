/** Put-back for the GitHub auth method: decides whether a team or user mapping that a failover lost took access away. */

import { NARROWS, onlyRow, type Restrictions } from '../../../model/logical/lost-writes.ts';
import { roleOnlyNarrows, roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { type Mapping, policiesIn } from './mappings.ts';

/**
 * Reports the lost write as a restriction, which is a write that took access away, unless the lost mapping only grants more than
 * this cluster's. A new mapping can restrict too: its users can log
 * in without it, and its policy may deny.
 */
export const restrictions: Restrictions = async (at, rows) => {
  const { tx, view } = at;
  const [key, lost] = onlyRow(rows);
  const before = { policies: policiesIn(await getJson<Mapping>(view, key)) };
  const after = { policies: policiesIn(lost && parseJsonEntry<Mapping>(lost)) };
  if (await roleOnlyWidens(tx, before, after)) return [];
  return [(await roleOnlyNarrows(at, before, after)) ? NARROWS : {}];
};
