/**
 * The certificates of a replication set. A cluster creates its own CA whenever it becomes a primary, and the CA's key never
 * leaves it. Certificates only carry keys: both sides authorise by pinned public keys, so certificates are long-lived and
 * their names are only informative.
 */
import type { Certificate } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import type { TlsMaterial } from '../network.ts';

/**
 * A validity period that does not depend on the clock, which may be wrong at creation. The end is RFC 5280's date for "no
 * well-defined expiration" (4.1.2.5).
 */
export const ALWAYS_VALID: { readonly notBefore: number; readonly notAfter: number } = {
  notBefore: Date.UTC(1970, 0, 2),
  notAfter: Date.UTC(9999, 11, 31, 23, 59, 59),
};

/** `authority` is the CA, `server` the primary's leaf. The field names are stored. */
export type SetCertificates = { readonly authority: Certificate; readonly server: Certificate };

/** Creates a new CA and the primary's own leaf certificate. */
export async function createSetCa(env: Env, setId: string): Promise<SetCertificates> {
  const authority = await env.crypto.createAuthority({ commonName: `rep-${setId}`, ...ALWAYS_VALID });
  const server = await env.crypto.createLeaf(authority, {
    commonName: `primary-${setId}`,
    dnsNames: ['primary.replication.holdfast.internal'],
    ...ALWAYS_VALID,
  });
  return { authority, server };
}

/** Creates the leaf certificate of one secondary. */
export function createSecondaryLeaf(env: Env, ca: Certificate, id: string): Promise<Certificate> {
  return env.crypto.createLeaf(ca, {
    commonName: `secondary-${id}`.slice(0, 64),
    dnsNames: ['secondary.replication.holdfast.internal'],
    ...ALWAYS_VALID,
  });
}

/** Creates one leaf certificate for all nodes of a cluster. The CA's key is discarded, since it signs nothing else. */
export async function createNodeCa(env: Env): Promise<TlsMaterial> {
  const authority = await env.crypto.createAuthority({ commonName: 'nodes', ...ALWAYS_VALID });
  const identity = await env.crypto.createLeaf(authority, {
    commonName: 'node',
    dnsNames: ['node.holdfast.internal'],
    ...ALWAYS_VALID,
  });
  return { identity, authority: authority.certificate };
}
