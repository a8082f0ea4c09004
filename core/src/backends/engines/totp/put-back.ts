/**
 * Put-back for the TOTP secrets engine: reapplies the writes that a failover lost, to keys and to their lists of "spent" periods,
 * whose codes have been used and must not be accepted again.
 */

import {
  copyRows,
  grantingRows,
  namedRows,
  onlyRow,
  type PutBack,
  REVOKES,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { getKey, KEYS } from './key.ts';
import { getSpent, putSpent, SPENT } from './spent.ts';

/** Copies a lost key together with its spent periods. */
export const keyPutBack: PutBack = {
  ...grantingRows('key', KEYS, 'keys/'),
  needs: [SPENT],
  async plan(at, rows) {
    const spent = SPENT + onlyRow(rows)[0].slice(KEYS.length);
    const { apply } = await copyRows(at, new Map([...rows, [spent, at.related.get(spent)]]));
    return { ...(await copyRows(at, rows)), apply };
  },
};

/**
 * Adds the lost spent periods whose codes are still valid to this cluster's. That only takes access away.
 */
export const spentPutBack: PutBack = {
  ...namedRows('code', SPENT, 'code/'),
  async plan({ view, env }, rows) {
    const [row, stored] = onlyRow(rows);
    const name = row.slice(SPENT.length);
    const key = await getKey(view, name);
    const here = key ? await getSpent({ view, env }, name, key) : [];
    const oldestValid = key && Math.floor(env.clock.now() / 1000 / key.periodSeconds) - key.skew;
    const valid = (stored ? parseJsonEntry<readonly number[]>(stored) : []).filter(
      (period) => oldestValid !== undefined && period >= oldestValid && !here.includes(period),
    );
    return {
      action: 'write',
      state: valid.length === 0 ? 'same' : 'ready',
      apply: () => key && putSpent({ view, env }, name, key, [...here, ...valid]),
    };
  },
  restrictions: async () => [REVOKES],
};
