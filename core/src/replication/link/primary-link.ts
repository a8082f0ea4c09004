/** What a secondary stores about its primary: where to connect, whom to expect there, and its own credentials. */
import {
  loadBytes,
  loadCertificate,
  type StoredCertificate,
  type StoredKeyPair,
} from './enroll/credentials.ts';
import type { TlsMaterial } from './network.ts';

export type PrimaryLink = {
  readonly secondaryId: string;
  /** `host:port` from the activation token. It is tried first. */
  readonly primaryAddress: string;
  /** `host:port` of all nodes of the primary, refreshed by heartbeats. */
  readonly knownAddresses: readonly string[];
  /** Cluster ID of the primary, '' before the first contact. */
  readonly primaryClusterId: string;
  /** API address of the primary, '' when unknown. */
  readonly primaryApiAddress: string;
  /** Cluster name of the primary; absent when it sent none. */
  readonly primaryClusterName?: string | undefined;
  /** The replication set's CA certificate, base64 DER. */
  readonly authority: string;
  /** SHA-256 of the primary's public key info, hex. The primary is pinned by it (R23). */
  readonly primaryPin: string;
  /** The client certificate of this secondary. */
  readonly identity: StoredCertificate;
  /** The X25519 pair to which the primary encrypts root keys for this secondary. */
  readonly packageKey: StoredKeyPair;
  /** A performance primary has revoked these credentials. A cluster that replaces it may not know that. */
  readonly isRevoked?: true;
};

/** The primary's advertised addresses, or the one from the activation token until it has advertised any. */
export function primaryAddresses(link: PrimaryLink): readonly string[] {
  return link.knownAddresses.length > 0 ? link.knownAddresses : [link.primaryAddress];
}

/** The addresses to dial, in order and without duplicates. */
export function addressesOf(link: PrimaryLink): readonly string[] {
  return [...new Set([link.primaryAddress, ...link.knownAddresses])];
}

/** The secondary's client certificate, and the CA that must have signed the primary's. */
export function materialOf(link: PrimaryLink): TlsMaterial {
  return { identity: loadCertificate(link.identity), authority: loadBytes(link.authority) };
}
