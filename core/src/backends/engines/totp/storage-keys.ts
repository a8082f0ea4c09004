/** The storage keys of a TOTP secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { KEYS } from './key.ts';
import { keyPutBack, spentPutBack } from './put-back.ts';
import { recoverKey, recoverSpent } from './recovery.ts';
import { SPENT, SPENT_FOR } from './spent.ts';

export const totpKeys: KeyTable = keyTable([
  {
    keys: KEYS,
    class: 'key-material',
    keyPath: 'keys/',
    describedAt: ['keys/{name}'],
    putBack: [keyPutBack],
    recover: recoverKey,
  },
  { keys: SPENT, class: 'revocation', isLocal: true, putBack: [spentPutBack], recover: recoverSpent },
  // The hash of the key that the spent codes belong to. It is not recovered: if it named a replaced key, the spent codes of the
  // new one would not count.
  { keys: SPENT_FOR, class: 'index', isLocal: true, path: 'code', recover: 'omit' },
]);
