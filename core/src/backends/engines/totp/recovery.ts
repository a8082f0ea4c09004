/** Keys and mounts from a snapshot. A code that was accepted stays spent. */

import { badRequest } from '../../../base/refusal.ts';
import {
  asLastStored,
  documents,
  lastStored,
  type Recoverable,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { getKey, KEYS } from './key.ts';
import { putSpent, SPENT } from './spent.ts';

const DOCUMENT = documents('key', KEYS, 'keys/');

const KEY: Recoverable = {
  ...DOCUMENT,
  isKey: true,
  needsLater: true,
  async plan(at, from, to) {
    const plan = await DOCUMENT.plan(at, from, to);
    if (plan?.here !== undefined && !plan.isSame)
      throw badRequest('a newer key has this name: recover it under a new one');
    const apply = async () => {
      await plan?.apply();
      const key = await getKey(at.view, to);
      const spent = lastStored(at.later, SPENT + from, await at.past.view.get(SPENT + from));
      if (key && spent) putSpent(at, to, key, parseJsonEntry(spent));
    };
    return plan && { ...plan, apply };
  },
};

export const totpRecovery: Recovery = { items: () => [KEY], followed: [[/^spent\//, asLastStored]] };
