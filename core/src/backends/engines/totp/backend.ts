/** The TOTP secrets engine: generates codes like an authenticator app, or validates them for a service. */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import {
  copyingBy,
  copyRows,
  grantingRows,
  lostDocument,
  nameBelow,
  namedRows,
  type PutBack,
  REVOKES,
} from '../../../model/logical/lost-writes.ts';
import { keyEvents } from '../../../model/logical/mount-events.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { codeRoute } from './code.ts';
import { getKey, KEYS } from './key.ts';
import { keyRoute, keysRoute } from './keys.ts';
import { recoverKey, recoverSpent, totpRecovery } from './recovery.ts';
import { getSpent, putSpent, SPENT, SPENT_FOR, spentCleanup } from './spent.ts';

const SERVING: Serving = { inSnapshots: /^keys/ };

// Put-back for the TOTP secrets engine: reapplies the writes that a failover lost, to keys and to their lists of "spent" periods,
// whose codes have been used and must not be accepted again.

/** Copies a lost key together with its spent periods. */
const keyPutBack: PutBack = {
  ...grantingRows('key', KEYS, 'keys/'),
  needs: [SPENT],
  plan: copyingBy(async (at, rows) => {
    const spent = SPENT + nameBelow(KEYS, rows);
    await (await copyRows(at, new Map([...rows, [spent, at.related.get(spent)]]))).apply();
  }),
};

/**
 * Adds the lost spent periods whose codes are still valid to this cluster's. That only takes access away.
 */
const spentPutBack: PutBack = {
  ...namedRows('code', SPENT, 'code/'),
  async plan({ view, env }, rows) {
    const name = nameBelow(SPENT, rows);
    const key = await getKey(view, name);
    const here = key ? await getSpent({ view, env }, name, key) : [];
    const oldestValid = key && Math.floor(env.clock.now() / 1000 / key.periodSeconds) - key.skew;
    const valid = (lostDocument<readonly number[]>(rows) ?? []).filter(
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

const totpKeys: KeyTable = keyTable([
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

export const totpBackend: Backend = {
  name: 'totp',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: totpKeys,
  events: keyEvents('totp', KEYS, 'keys/*'),
  routes: served(SERVING, [keysRoute, keyRoute, codeRoute]),
  jobs: [spentCleanup],
  recovery: totpRecovery,
};
