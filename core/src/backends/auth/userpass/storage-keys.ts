/** The storage keys of a userpass auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { userpassPutBack } from './put-back.ts';
import { recoverUser, restoreUser } from './recovery.ts';
import { USERS } from './user.ts';

export const userpassKeys: KeyTable = keyTable([
  {
    keys: USERS,
    class: 'credential',
    putBack: [userpassPutBack],
    recover: recoverUser,
    restore: restoreUser,
    isLogin: true,
  },
]);
