/** The storage keys of an LDAP secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastStored } from '../../../model/logical/recovery.ts';
import { dynamicUserRows, staticRoleRows } from '../../accounts/storage-keys.ts';
import { connectionRows } from '../../directory/storage-keys.ts';
import { KEPT } from './dynamic/kept.ts';
import { ROLES } from './dynamic/role.ts';
import { ACCOUNTS } from './library/accounts.ts';
import { SETS } from './library/sets.ts';
import { MANAGED } from './managed.ts';
import { librarySetPutBack, staticRolePutBack } from './put-back.ts';
import { recoverAccount } from './recovery.ts';
import { STATIC_ROLES } from './static/role.ts';

export const ldapKeys: KeyTable = keyTable([
  ...connectionRows('rotate-root'),
  { keys: ROLES, class: 'grant', path: 'role/', withMount: true },
  ...staticRoleRows(STATIC_ROLES, staticRolePutBack),
  { keys: SETS, class: 'grant', putBack: [librarySetPutBack] },
  {
    keys: ACCOUNTS,
    class: 'credential',
    restore: 'omit',
    kind: 'check-out',
    path: 'library',
    staysLost:
      'A promotion rotates the passwords of all available accounts: their borrowers check out again.',
    recover: recoverAccount,
  },
  { keys: MANAGED, class: 'index', path: 'config' },
  ...dynamicUserRows('config', KEPT),
  { keys: 'left-user/', class: 'index', path: 'creds', isLocal: true, recover: asLastStored },
]);
