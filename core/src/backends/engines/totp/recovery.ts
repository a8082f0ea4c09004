/** Keys and mounts from a snapshot. A code that was accepted stays spent. */

import { badRequest } from '../../../base/refusal.ts';
import {
  type Carry,
  documents,
  lastStored,
  type Recoverable,
  type Recovering,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { getKey, KEYS } from './key.ts';
import { putSpent, SPENT, SPENT_MAX } from './spent.ts';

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
      const spent = await spentAt(at, SPENT + from);
      if (key && spent.length > 0) putSpent(at, to, key, spent);
    };
    return plan && { ...plan, apply };
  },
};

export const carrySpent: Carry = async (at, key) => {
  const spent = await spentAt(at, key);
  if (spent.length > 0) putJson(at.view, key, spent);
};

export const totpRecovery: Recovery = {
  items: () => [KEY],
};

async function spentAt({ later, past }: Recovering, row: string): Promise<readonly number[]> {
  const isOwn = (await past.view.get(KEYS + row.slice(SPENT.length))) !== undefined;
  const theirs = isOwn ? (later.elsewhere.get(row) ?? []).map(({ value }) => value) : [];
  const periods = [lastStored(later, row, await past.view.get(row)), ...theirs].flatMap((value) =>
    value ? parseJsonEntry<number[]>(value) : [],
  );
  return [...new Set(periods)].sort((a, b) => a - b).slice(-SPENT_MAX);
}
