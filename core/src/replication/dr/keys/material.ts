/** Which stored entries are key material: their loss cannot be repaired by writing them again. Engines declare their own. */

import { ROOT as IDENTITY } from '../../../model/identity/keys.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { isKeyInMount, keyMaterialPath } from '../../../model/logical/key-table.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { durabilityOf } from '../../../model/mounts/durability.ts';
import { mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountAt, mountByUuid } from '../../../model/mounts/table.ts';
import {
  KEYRING_KEY,
  ROOT_KEYS_KEY,
  SEALED_ROOT_KEY,
  SET_KEYRING_KEY,
} from '../../../storage/barrier/barrier.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { DurabilityDemand } from '../safety/write-guard.ts';

export type StoredKey = {
  /** The storage key. */
  readonly key: string;
  /** The API path by which operators know it. */
  readonly name: string;
  /** The durability of its mount. Undefined for the keyring and the unseal key, on which every mount depends. */
  readonly demand: DurabilityDemand | undefined;
};

const BARRIER_KEYS: ReadonlyMap<string, string> = new Map([
  [KEYRING_KEY, 'sys/rotate'],
  [SET_KEYRING_KEY, 'sys/rotate'],
  [ROOT_KEYS_KEY, 'sys/rotate/root'],
  [SEALED_ROOT_KEY, 'sys/rekey'],
]);

/** Identity stores its entries beside the mounts. */
const IN_A_MOUNT = /^(shared|local)\/(?:(logical|auth)\/([^/]+)|identity)\/(.+)$/s;

/** A cheap test that does not read the mount table: true for all key material, and for little else. */
export function mayBeKeyMaterial(backends: readonly Backend[], key: string): boolean {
  const rest = IN_A_MOUNT.exec(key)?.[4];
  if (rest === undefined) return BARRIER_KEYS.has(key);
  return backends.some((backend) => pathIn(backend, rest) !== undefined);
}

/** Describes the entry at the storage key `key`. Undefined unless it is key material. */
export async function keyMaterialAt(
  tx: ReadTx,
  backends: readonly Backend[],
  key: string,
): Promise<StoredKey | undefined> {
  const ofBarrier = BARRIER_KEYS.get(key);
  if (ofBarrier !== undefined) return { key, name: ofBarrier, demand: undefined };
  const [, keyClass, folder, uuid, rest = ''] = IN_A_MOUNT.exec(key) ?? [];
  const table = folder === 'auth' ? 'auth' : 'mounts';
  // A shared mount may have local paths.
  const mount =
    uuid === undefined
      ? await mountAt(tx, 'mounts', 'identity/')
      : (keyClass === 'local' && (await mountByUuid(tx, { table, local: true }, uuid))) ||
        (await mountByUuid(tx, { table, local: false }, uuid));
  const backend = mount && backendAt(backends, mount);
  const below = backend && pathIn(backend, rest);
  if (mount === undefined || backend === undefined || below === undefined) return undefined;
  if (!(await isKeyInMount(backend.keys, viewOf(tx, mountPrefix(mount)), rest))) return undefined;
  const path = mountRequestPath(mount);
  const secondaries = durabilityOf(mount, await isSetReadOnly(tx));
  return { key, name: path + below, demand: { path, secondaries } };
}

/**
 * Returns the API path of the key material at `rest` within a mount of this backend. Identity, the only singleton backend with
 * key material, declares whole storage keys.
 */
function pathIn({ keys, once }: Backend, rest: string): string | undefined {
  return keyMaterialPath(keys, once ? IDENTITY + rest : rest);
}
