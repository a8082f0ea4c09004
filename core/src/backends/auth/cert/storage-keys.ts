/** The storage keys of a TLS certificate auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { CONFIG } from './config.ts';
import { LISTS, SERIALS } from './lists.ts';
import { crlPutBack } from './put-back.ts';
import { recoverGroup, recoverRole, restoreList } from './recovery.ts';
import { ROLES } from './role.ts';

export const certKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config' },
  { keys: ROLES, class: 'grant', path: 'certs/', recover: recoverRole, isLogin: true },
  { keys: LISTS, class: 'revocation', putBack: [crlPutBack], restore: restoreList },
  { keys: SERIALS, class: 'revocation', putBack: [crlPutBack], recover: recoverGroup, restore: 'omit' },
]);
