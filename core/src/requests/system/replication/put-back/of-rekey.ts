/**
 * The put-back rule for a lost rekey: one that the former primary completed, but that a failover did not replicate. Later
 * releases refuse to rejoin until the key holders have dealt with it. Release 0.1.0 rejoins anyway, so the stranded set is then
 * its only copy, and put-back can install its key shares here. `mine` is the lost seal configuration, and `theirs` this
 * cluster's.
 */

import { copyRows, type PutBack } from '../../../../model/logical/lost-writes.ts';
import { canCarryOver, haveSameShares } from '../../../../replication/dr/keys/lost-rekey.ts';
import { ROOT_KEYS_KEY, SEAL_CONFIG_KEY, SEALED_ROOT_KEY } from '../../../../storage/barrier/barrier.ts';
import { getJson, parseJsonEntry, putJson } from '../../../../storage/barrier/json-entry.ts';
import { replacing, type SealConfig } from '../../../../storage/seal/seal-config.ts';

const ROWS = /^shared\/core\/(?:seal-config|sealed-root-key|unseal-keys-backup)$/;
const REPLACES_SHARES =
  'only the key shares of this rekey will open the clusters: make sure that their holders have them';

export const REKEY: PutBack = {
  kind: 'rekey',
  pathOf: (key) => (ROWS.test(key) ? 'rekey/update' : undefined),
  otherwise:
    'A rekey needs the key holders, so put-back cannot repeat it. After a failover, "holdfast operator dr follow" on the former primary stops until you have carried it over or confirmed the shares that count.',
  async plan(at, rows) {
    const stored = rows.get(SEAL_CONFIG_KEY);
    const theirs = await getJson<SealConfig>(at.view, SEAL_CONFIG_KEY);
    if (stored === undefined || rows.get(SEALED_ROOT_KEY) === undefined || theirs === undefined)
      return undefined;
    const mine = parseJsonEntry<SealConfig>(stored);
    if (haveSameShares(mine, theirs)) return { action: 'write', state: 'same', apply() {} };
    // A rekey by a later release stops the rejoin, so the key holders have already chosen to give it up.
    if (mine.replaces !== undefined || !canCarryOver({ mine, theirs })) return undefined;
    // The lost shares unseal only the root key of their time, and this cluster has rotated it.
    if ((await at.view.get(ROOT_KEYS_KEY)) !== undefined) return undefined;
    return {
      action: 'write',
      state: 'conflict',
      danger: REPLACES_SHARES,
      async apply() {
        await (await copyRows(at, rows)).apply();
        putJson(at.view, SEAL_CONFIG_KEY, replacing(mine, theirs, at.env.clock.now()));
      },
    };
  },
};
