/** The storage keys of cubbyholes. They end with their tokens, so the key table of `sys/` has these rows too. */

import { type KeyRow, type KeyTable, keyTable } from '../../../model/logical/key-table.ts';

export const CUBBYHOLE_ROWS: readonly KeyRow[] = [
  {
    keys: 'local/cubbyhole/',
    names: /^[^/]+\/(?:response|wrapinfo)$/,
    class: 'ephemeral',
    path: '/sys/wrapping/wrap',
  },
  { keys: 'local/cubbyhole/', class: 'ephemeral', putBack: 'kernel' },
];

export const cubbyholeKeys: KeyTable = keyTable(CUBBYHOLE_ROWS);
