/** The storage keys of a key-value secrets engine, in both versions. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import { METADATA } from '../kv-v2/secrets.ts';
import { kvPutBack } from './put-back.ts';

export const kvKeys: KeyTable = keyTable([
  { keys: 'config', class: 'setting', path: 'config' },
  { keys: V1_PREFIX, class: 'data', putBack: [kvPutBack] },
  { keys: METADATA, class: 'data', putBack: [kvPutBack] },
  { keys: 'versions/', class: 'data', putBack: [kvPutBack] },
]);
