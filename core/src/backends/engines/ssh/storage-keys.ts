/** The storage keys of an SSH secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { unlessSpent } from '../../../model/logical/restore.ts';
import { KEY } from './issuer.ts';
import { PASSWORDS } from './otp.ts';
import { DEFAULT_ISSUER, ISSUERS, lostPasswords } from './put-back.ts';
import { recoverIssuers, restoreIssuers } from './recovery.ts';
import { ROLES, ZERO_ADDRESS } from './role.ts';

export const sshKeys: KeyTable = keyTable([
  {
    keys: KEY,
    class: 'key-material',
    keyPath: 'config/ca',
    describedAt: ['config/ca', 'config/issuers', 'issuer/{issuer_ref}'],
    putBack: [ISSUERS, DEFAULT_ISSUER],
    recover: recoverIssuers,
    restore: restoreIssuers,
  },
  { keys: ROLES, class: 'grant', path: 'roles/' },
  { keys: ZERO_ADDRESS, class: 'setting', path: 'config/zeroaddress', restrictions: ifPresent },
  { keys: PASSWORDS, class: 'ephemeral', isLocal: true, putBack: [lostPasswords], restore: unlessSpent },
]);
