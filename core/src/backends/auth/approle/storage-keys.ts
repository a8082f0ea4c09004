/** The storage keys of an AppRole auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifKnown, readByOthers } from '../../../model/logical/recovery.ts';
import { rolePutBack, secretIdPutBack } from './put-back.ts';
import { recoverRole, recoverSecretId, restoreRole, restoreSecretId } from './recovery.ts';
import { ROLE_IDS, ROLES, SALT } from './role.ts';
import { EXPIRES, REMOVED_ROLES, SECRET_IDS } from './secret-id.ts';

export const approleKeys: KeyTable = keyTable([
  { keys: ROLES, class: 'grant', putBack: [rolePutBack], recover: recoverRole, restore: restoreRole },
  { keys: ROLE_IDS, class: 'index', path: 'role', recover: readByOthers },
  { keys: SALT, class: 'index', path: 'role' },
  {
    keys: SECRET_IDS,
    names: /^[^/]+\/id\//,
    class: 'credential',
    putBack: [secretIdPutBack],
    recover: ifKnown(recoverSecretId),
    restore: restoreSecretId,
    revokes: true,
  },
  { keys: SECRET_IDS, names: /^[^/]+\/accessor\//, class: 'index', path: 'role', recover: 'omit' },
  { keys: EXPIRES, class: 'index', path: 'role', recover: 'omit' },
  {
    keys: REMOVED_ROLES,
    class: 'revocation',
    path: 'role',
    staysLost: '',
    recover: readByOthers,
    restore: 'omit',
  },
]);
