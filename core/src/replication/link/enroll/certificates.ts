/**
 * The certificates of a primary as it stores them. It creates new ones after each root key rotation, and keeps the earlier ones
 * as `retired`.
 */

import type { Env } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { TlsMaterial } from '../network.ts';
import { rotationOf } from '../rotation.ts';
import { createSetCa } from './ca.ts';
import { loadBytes, loadCertificate, type StoredCertificate, storeCertificate } from './credentials.ts';
/** A CA, and the certificate of the cluster port. */
export type CertificatePair = { readonly authority: StoredCertificate; readonly server: StoredCertificate };

export type Certificates = CertificatePair & {
  /** The ID of the root key when they were created. Undefined before the first rotation. */
  readonly rotation?: string | undefined;
  /**
   * The earlier pairs, newest first. They let a peer that still trusts them connect. What that peer may do depends on its own
   * public key.
   */
  readonly retired?: readonly CertificatePair[] | undefined;
};

export async function createCertificates(
  { env, barrier }: { readonly env: Env; readonly barrier: BarrierControl },
  setId: string,
): Promise<Certificates> {
  const rotation = rotationOf(barrier);
  const { authority, server } = await createSetCa(env, setId);
  return certificatesIn({
    authority: storeCertificate(authority),
    server: storeCertificate(server),
    rotation,
  });
}

/** Returns only the certificate fields of a row. */
export function certificatesIn({ authority, server, rotation, retired }: Certificates): Certificates {
  return { authority, server, ...(rotation && { rotation }), ...(retired && { retired }) };
}

/** Returns all certificate pairs, the current one first. */
export function pairsIn({ authority, server, retired = [] }: Certificates): readonly CertificatePair[] {
  return [{ authority, server }, ...retired];
}

/** Returns the TLS material of the primary's cluster port. */
export function serverMaterial({ authority, server, retired }: Certificates): TlsMaterial {
  return {
    identity: loadCertificate(server),
    authority: loadBytes(authority.certificate),
    retired: retired?.map(serverMaterial),
  };
}
