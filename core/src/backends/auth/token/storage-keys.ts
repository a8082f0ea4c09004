/** The storage keys of token roles, before and after a cluster joins a performance replication set. Tokens belong to `sys/`. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ROLES } from './role.ts';

export const tokenKeys: KeyTable = keyTable([
  { keys: ROLES.from, class: 'grant', path: 'roles/' },
  { keys: ROLES.to, class: 'grant', path: 'roles/' },
]);
