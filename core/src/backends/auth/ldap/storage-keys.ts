/** The storage keys of an LDAP auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { connectionRows } from '../../directory/storage-keys.ts';
import { GROUPS, USERS } from './mappings.ts';

export const ldapAuthKeys: KeyTable = keyTable([
  { keys: USERS, class: 'grant', kind: 'user', path: 'users/' },
  { keys: GROUPS, class: 'grant', kind: 'ldap-group', path: 'groups/' },
  ...connectionRows('config/rotate-root'),
]);
