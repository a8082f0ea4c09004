/** sys/namespaces/api-lock/lock: blocks API access to a namespace, and returns the key that unlocks it. */
import { sysNamespaceLock } from '@holdfast/api/endpoints/sys-namespaces';
import { toHex, utf8 } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { base62 } from '../../../../base/ids.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { withSubject } from '../../../../model/logical/context.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import { liveChain, type NamespaceEntry, storeNamespace } from '../../../../model/namespaces/registry.ts';
import { RANDOM_LENGTH } from '../../../../model/tokens/token-text.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { namespaceAt, subjectOfNamespace } from '../given.ts';

export function unlockKeyHash({ crypto }: Env, key: string): string {
  return toHex(crypto.sha256(utf8(key)));
}

/**
 * Returns the namespace to lock or unlock. Throws Refusal 400 for the root namespace and below a locked one, or 404 for an
 * unknown one.
 */
export async function lockableAt(tx: ReadTx, given: string): Promise<NamespaceEntry> {
  if (given === '' && tx.namespace === undefined)
    throw badRequest('the root namespace cannot be locked or unlocked');
  const entry = await namespaceAt(tx, given);
  if (entry === undefined) throw new Refusal(404, `namespace not found: ${quoted(given)}`);
  const above = (await liveChain(tx, entry))?.find(({ id, lock }) => lock !== undefined && id !== entry.id);
  if (above !== undefined)
    throw badRequest(`its ancestor ${quoted(above.path)} is locked: unlock that first`);
  return entry;
}

export const namespaceLockRoute = withSubject(
  systemRoute(sysNamespaceLock, {
    async update({ tx, env, fields }) {
      const entry = await lockableAt(tx, fields.path);
      if (entry.lock !== undefined) throw badRequest(`the namespace ${quoted(entry.path)} is already locked`);
      const key = base62(env.entropy, RANDOM_LENGTH);
      storeNamespace(tx, { ...entry, lock: unlockKeyHash(env, key) });
      return { data: { unlock_key: key } };
    },
  }),
  subjectOfNamespace,
);
