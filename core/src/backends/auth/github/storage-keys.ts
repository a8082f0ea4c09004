/** The storage keys of a GitHub auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { CONFIG } from './config.ts';
import { TEAMS, USERS } from './mappings.ts';
import { restrictions } from './put-back.ts';

export const githubKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent },
  { keys: TEAMS, class: 'grant', kind: 'team mapping', path: TEAMS, restrictions },
  { keys: USERS, class: 'grant', kind: 'user mapping', path: USERS, restrictions },
]);
