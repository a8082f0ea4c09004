/**
 * The TLS material with which the nodes of one cluster forward requests to each other: one certificate for all of them, under a
 * CA that signs nothing else. Only an unsealed node of this cluster can read it. A former root key decrypts the material that was
 * stored under it, so each root key has its own.
 */

import { toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { NoFreeSpace } from '../../../storage/engine/engine.ts';
import type { TlsMaterial } from '../network.ts';
import { createNodeCa } from './ca.ts';
import { loadBytes, loadCertificate, type StoredCertificate, storeCertificate } from './credentials.ts';

const MATERIAL_KEY = 'own/core/node-material';

/** `rootKeyId` names the root key that it was stored under. Releases that cannot rotate theirs store none. */
export type NodeMaterial = TlsMaterial & { readonly rootKeyId: string | undefined };

type Stored = {
  readonly identity: StoredCertificate;
  readonly authority: string;
  readonly rootKeyId?: string;
};

export async function readNodeMaterial(store: Store): Promise<NodeMaterial | undefined> {
  const stored = await store.read((tx) => getJson<Stored>(tx, MATERIAL_KEY));
  return (
    stored && {
      identity: loadCertificate(stored.identity),
      authority: loadBytes(stored.authority),
      rootKeyId: stored.rootKeyId,
    }
  );
}

export function isNodeMaterialOutdated({ rootKeyId }: NodeMaterial, barrier: BarrierControl): boolean {
  const { id, generation } = barrier.rootKeyInfo();
  return rootKeyId === undefined ? generation > 1 : rootKeyId !== id;
}

/**
 * Creates the material unless it is already stored under the current root key. On a full disk the outdated material stays, so
 * that reads continue.
 */
export async function ensureNodeMaterial(barrier: BarrierControl, env: Env): Promise<NodeMaterial> {
  const known = await readNodeMaterial(barrier);
  if (known !== undefined && !isNodeMaterialOutdated(known, barrier)) return known;
  const created = { ...(await createNodeCa(env)), rootKeyId: barrier.rootKeyInfo().id };
  const stored: Stored = {
    identity: storeCertificate(created.identity),
    authority: toBase64(created.authority),
    rootKeyId: created.rootKeyId,
  };
  try {
    await barrier.transact(async (tx) => putJson(tx, MATERIAL_KEY, stored));
    return created;
  } catch (error) {
    if (known !== undefined && error instanceof NoFreeSpace) return known;
    throw error;
  }
}
