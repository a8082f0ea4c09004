/** The storage keys of a transit secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { readByOthers } from '../../../model/logical/recovery.ts';
import { KEYS } from './key.ts';
import { transitPutBack } from './put-back.ts';
import { recoverKey, restoreKey } from './recovery.ts';

export const transitKeys: KeyTable = keyTable([
  // The settings of a key. They count as a credential, because their minimum versions revoke the older versions.
  {
    keys: KEYS,
    class: 'credential',
    putBack: [transitPutBack],
    recover: recoverKey,
    restore: restoreKey,
    holdsKeys: true,
  },
  {
    keys: 'version/',
    class: 'key-material',
    keyPath: (name) => `keys/${name.split('/')[0]}`,
    describedAt: ['keys/{name}'],
    putBack: [transitPutBack],
    recover: readByOthers,
    restore: 'omit',
  },
  {
    keys: 'wrapping-key',
    class: 'key-material',
    keyPath: 'wrapping_key',
    kind: 'wrapping-key',
    path: 'wrapping_key',
    staysLost:
      'The wrapping key for imports is generated at its first read, and this cluster may have generated its own. Read it again before the next import.',
  },
  { keys: 'config/keys', class: 'setting', path: 'config/keys' },
  { keys: 'config/cache', class: 'setting', path: 'cache-config', restrictions: 'none' },
]);
