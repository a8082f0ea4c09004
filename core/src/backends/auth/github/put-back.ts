/** Lost writes of a github mount. */

import { onlyRow, type Restrictions } from '../../../model/logical/lost-writes.ts';
import { roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { type Mapping, policiesIn } from './mappings.ts';

/** A new mapping can restrict too: its users log in without it, and its policy may deny. */
export const restrictions: Restrictions = async ({ tx, view }, rows) => {
  const [key, lost] = onlyRow(rows);
  const here = policiesIn(await getJson<Mapping>(view, key));
  const there = policiesIn(lost && parseJsonEntry<Mapping>(lost));
  return (await roleOnlyWidens(tx, { policies: here }, { policies: there })) ? [] : [{}];
};
