/**
 * Moves a secondary to its primary's root key. That is usually a newer one. After a failover that lost a rotation, it may be an
 * older or unrelated one. The *key entries* are the keyrings and other entries that change with the root key.
 *
 * Invariants
 *   R37  One commit writes the key entries, the root key wrapped by this cluster's seal, and its copies for the other nodes.
 *   -    While the seal cannot wrap the key, the data stays as it is, so the cluster can still restart and be promoted.
 */
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type NextRootKey, ROOT_KEYS_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { rootKeyInfoIn } from '../../../storage/barrier/root-keys.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { StoredKeyPair } from '../../link/enroll/credentials.ts';
import type { OwnSeal } from '../own-seal.ts';
import { rootKeyIdFor, rootKeyIdsOf } from './entries.ts';
import { requestRootKey, type SendRootKeyRequest } from './exchange.ts';
import { type LostRotationDeps, noteRetired, reportLostRotation } from './lost-rotation.ts';

export type RootKeyFollowerDeps = LostRotationDeps & {
  /** Undefined for the new data of an initial sync, whose root key is wrapped just before it replaces the old data. */
  readonly seal: OwnSeal | undefined;
  readonly packageKey: StoredKeyPair;
  readonly ask: SendRootKeyRequest;
  /** Reports to the status the ID of the key that the seal cannot wrap, and undefined when that wait ends. */
  waitsFor(id: string | undefined): void;
};

/**
 * Runs `commit` once, with the root key that `writes` need if that is another one. It waits for the primary and for the key
 * service, so the connection's reader must not wait for it.
 */
export async function withRootKeyOf(
  deps: RootKeyFollowerDeps,
  writes: readonly StoredWrite[],
  signal: Signal,
  commit: (next: NextRootKey | undefined) => Promise<void>,
): Promise<void> {
  const { env, barrier, packageKey, ask } = deps;
  const id = await noteRotation(deps, writes);
  if (id === undefined) return commit(undefined);
  await reportLostRotation(deps, id, rootKeyIdsOf(barrier));
  const rootKey = barrier.heldRootKey(id) ?? (await requestRootKey(env.crypto, packageKey, id, ask));
  try {
    await underOwnSeal(deps, id, rootKey, signal, (rows) => commit({ rootKey, rows }));
    env.log.named('replication').write('info', "adopted the primary's root key", { root_key_id: id });
  } finally {
    wipe(rootKey);
    deps.waitsFor(undefined);
  }
}

/**
 * Returns the ID of the root key that `writes` need, or undefined if that is the current one. It also records that the current
 * key is retired, so that a promotion before their commit reports the rotation as lost.
 */
export async function noteRotation(
  { barrier }: LostRotationDeps,
  writes: readonly StoredWrite[],
): Promise<string | undefined> {
  const written = writes.findLast(({ key }) => key === ROOT_KEYS_KEY);
  const present = barrier.rootKeyInfo().id;
  const id = written === undefined ? present : rootKeyIdFor(barrier, written.value);
  if (id === present) return undefined;
  if (written?.value && rootKeyInfoIn(written.value).retired.includes(present))
    await noteRetired(barrier, { id: present, isLost: false });
  return id;
}

/** Wraps the key with this cluster's seal and commits, retrying the seal until the connection ends. */
async function underOwnSeal(
  { env, barrier, seal, waitsFor }: RootKeyFollowerDeps,
  id: string,
  rootKey: Bytes,
  signal: Signal,
  commit: (rows: readonly Entry[]) => Promise<void>,
): Promise<void> {
  if (seal === undefined) return commit([barrier.keptRootKeys(rootKey)]);
  let isWrapped = false;
  for (let attempt = 1; ; attempt++) {
    try {
      return await seal.followRootKey(rootKey, signal, (rows) => {
        isWrapped = true;
        return commit(rows);
      });
    } catch (error) {
      if (isWrapped || signal.aborted || !(error instanceof Refusal)) throw error;
      waitsFor(id);
      const fields = { root_key_id: id, error: error.message };
      env.log
        .named('replication')
        .write(
          attempt === 1 ? 'error' : 'debug',
          "could not wrap the primary's root key; replication waits",
          fields,
        );
    }
    await env.timers.sleep(RECONNECT_MS_MAX, signal);
  }
}
