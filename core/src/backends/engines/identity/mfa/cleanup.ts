/** Removes expired pending logins and used passcodes. They are ignored until then. */

import { paceOf } from '../../../../base/pace.ts';
import type { BackendJob } from '../../../../model/logical/backend.ts';
import { getJson } from '../../../../storage/barrier/json-entry.ts';
import { USES } from './passcode.ts';
import { PENDING } from './pending.ts';

const ENTRIES_PER_STEP_MAX = 128;

export const mfaCleanup: BackendJob = {
  name: 'cleanup of expired MFA requests and passcodes',
  intervalMs: 600_000,
  runs: 'everywhere',
  async step({ instance: { store }, env, signal }) {
    const pace = paceOf(env);
    for (const prefix of [PENDING, USES]) {
      for (let after: string | undefined = ''; after !== undefined && !signal.aborted; await pace()) {
        const page: { after: string; limit: number } = { after, limit: ENTRIES_PER_STEP_MAX };
        const names = await store.read((tx) => tx.list(prefix, page));
        if (names.length === 0) break;
        await store.transact(async (tx) => {
          for (const name of names) {
            const entry = await getJson<{ readonly expireTime: number }>(tx, prefix + name);
            if (entry !== undefined && entry.expireTime <= env.clock.now()) tx.delete(prefix + name);
          }
        });
        after = names[ENTRIES_PER_STEP_MAX - 1];
      }
    }
  },
};
