/**
 * Recovery of TOTP keys, or of a whole mount, from a snapshot. `later` holds the writes since the snapshot. A key that was
 * replaced later stays replaced, and a code that was accepted stays "spent", so that it cannot be used again.
 */

import { badRequest } from '../../../base/refusal.ts';
import {
  asLastReplaced,
  keptRemarks,
  lastStored,
  type Recoverable,
  type RecoverKey,
  type Recovery,
  type RecoveryContext,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { REPLACEMENTS_UNKNOWN } from '../../../model/logical/replaced-credentials.ts';
import { parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { getKey, KEYS, type Key } from './key.ts';
import { currentPeriod } from './periods.ts';
import { putSpent, SPENT, SPENT_MAX } from './spent.ts';

const CODES_UNKNOWN = 'It is unknown which codes were used last, so those that are valid now are refused.';

const AS_IN_SNAPSHOT = recoverableDocuments('key', KEYS, 'keys/');
const AS_LAST_REPLACED = recoverableDocuments<Key>('key', KEYS, 'keys/', {
  embeds: {
    credentials: ['secret'],
    relatedFields: ['issuer', 'accountName', 'periodSeconds', 'algorithm', 'digits', 'skew'],
  },
});

const KEY: Recoverable = {
  ...AS_IN_SNAPSHOT,
  isKey: true,
  needsLater: true,
  async plan(at, from, to) {
    // Nobody validates codes under a new name, so a copy may hold the former key.
    const isDeleted = from === to && (await getKey(at.view, to)) === undefined;
    const plan = await (isDeleted ? AS_LAST_REPLACED : AS_IN_SNAPSHOT).plan(at, from, to);
    if (plan?.here !== undefined && !plan.isSame)
      throw badRequest('a newer key has this name: recover it under a new one');
    const apply = async () => {
      await plan?.apply();
      const key = await getKey(at.view, to);
      const spent = await spentAt(at, SPENT + from);
      if (key && spent.length > 0) putSpent(at, to, key, spent);
    };
    return (
      plan && {
        ...plan,
        apply,
        remarks: [...(plan.remarks ?? []), ...keptRemarks(at.later.isKnown, CODES_UNKNOWN)],
      }
    );
  },
};

/** Recovers the spent periods of a key. */
export const recoverSpent: RecoverKey = async (at, key) => {
  const spent = await spentAt(at, key);
  if (spent.length > 0) putJson(at.view, key, spent);
};

/** Recovers a key with its latest secret. If the later writes are unknown, the codes that are valid now are marked as spent. */
export const recoverKey: RecoverKey = async (at, key, value) => {
  await asLastReplaced(at, key, value);
  if (!at.later.isKnown) await recoverSpent(at, SPENT + key.slice(KEYS.length), undefined);
};

export const totpRecovery: Recovery = {
  items: () => [KEY],
  caveat: ({ later }) => (later.isKnown ? undefined : `${REPLACEMENTS_UNKNOWN} ${CODES_UNKNOWN}`),
};

/**
 * Returns the periods to treat as spent: the last stored ones, those recorded elsewhere, and, if the later writes are unknown,
 * all that are valid now.
 */
async function spentAt({ later, past, env }: RecoveryContext, row: string): Promise<readonly number[]> {
  const key = await getKey(past.view, row.slice(SPENT.length));
  const theirs = key ? (later.elsewhere.get(row) ?? []).map(({ value }) => value) : [];
  const periods = [lastStored(later, row, await past.view.get(row)), ...theirs].flatMap((value) =>
    value ? parseJsonEntry<number[]>(value) : [],
  );
  if (key && !later.isKnown)
    for (let offset = -key.skew; offset <= key.skew; offset++) periods.push(currentPeriod(env, key) + offset);
  return [...new Set(periods)].sort((a, b) => a - b).slice(-SPENT_MAX);
}
