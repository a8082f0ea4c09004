/** The storage keys of a database secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastStored } from '../../../model/logical/recovery.ts';
import { asLastConfigured, recoverPassword } from '../../accounts/recovery.ts';
import { agendaRows, dynamicUserRows, seedRow, staticRoleRows } from '../../accounts/storage-keys.ts';
import { CONNECTIONS, RETIRED } from './connection.ts';
import { KEPT } from './kept.ts';
import { connectionPutBack, rolePutBack, staticRolePutBack } from './put-back.ts';
import { ROLES, STATIC_ROLES } from './role.ts';

export const databaseKeys: KeyTable = keyTable([
  // Its URL and its TLS settings may hold credentials too.
  {
    keys: CONNECTIONS,
    class: 'credential',
    putBack: [connectionPutBack],
    recover: asLastConfigured,
    restore: 'omit',
  },
  {
    keys: 'password/root/',
    class: 'key-material',
    keyPath: 'config/',
    describedAt: ['config/{name}'],
    putBack: [connectionPutBack],
    recover: recoverPassword,
    restore: 'omit',
  },
  { keys: RETIRED, class: 'index', path: 'config' },
  { keys: ROLES, class: 'grant', putBack: [rolePutBack] },
  ...staticRoleRows(STATIC_ROLES, staticRolePutBack),
  seedRow('config'),
  ...dynamicUserRows('config', KEPT),
  { keys: 'left-user/', class: 'index', path: 'creds', isLocal: true, recover: asLastStored },
  ...agendaRows('config'),
]);
