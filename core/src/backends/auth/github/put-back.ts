/** Lost writes of a github mount. */

import {
  ifPresent,
  type LostRule,
  namedRows,
  onlyRow,
  type Restrictions,
  settingRow,
} from '../../../model/logical/lost-writes.ts';
import { roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { CONFIG } from './config.ts';
import { type Mapping, policiesIn, TEAMS, USERS } from './mappings.ts';

/** A new mapping can restrict too: its users log in without it, and its policy may deny. */
const restrictions: Restrictions = async ({ tx, view }, rows) => {
  const [key, lost] = onlyRow(rows);
  const here = policiesIn(await getJson<Mapping>(view, key));
  const there = policiesIn(lost && parseJsonEntry<Mapping>(lost));
  return (await roleOnlyWidens(tx, { policies: here }, { policies: there })) ? [] : [{}];
};

export const githubPutBack: readonly LostRule[] = [
  { ...namedRows('team mapping', TEAMS, TEAMS), restrictions },
  { ...namedRows('user mapping', USERS, USERS), restrictions },
  settingRow(CONFIG, 'config', ifPresent),
];
