/**
 * The TLS material with which the nodes of one cluster forward requests to each other: one certificate for all of them, under
 * a CA that signs nothing else. Only an unsealed node of this cluster can read it.
 */

import { toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { TlsMaterial } from '../network.ts';
import { createNodeCa } from './ca.ts';
import { loadBytes, loadCertificate, type StoredCertificate, storeCertificate } from './credentials.ts';

const MATERIAL_KEY = 'own/core/node-material';

type Stored = { readonly identity: StoredCertificate; readonly authority: string };

export async function readMaterial(store: Store): Promise<TlsMaterial | undefined> {
  const stored = await store.read((tx) => getJson<Stored>(tx, MATERIAL_KEY));
  return stored && { identity: loadCertificate(stored.identity), authority: loadBytes(stored.authority) };
}

/** Creates the material if none is stored yet. */
export async function ensureMaterial(store: Store, env: Env): Promise<TlsMaterial> {
  const known = await readMaterial(store);
  if (known !== undefined) return known;
  const made = await createNodeCa(env);
  await store.transact(async (tx) => {
    const stored: Stored = {
      identity: storeCertificate(made.identity),
      authority: toBase64(made.authority),
    };
    putJson(tx, MATERIAL_KEY, stored);
  });
  return made;
}
