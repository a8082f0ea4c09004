/**
 * A secondary's stored link to its primary: the addresses, the expected identity, and its own credentials. A pin is the hash of a
 * public key. The primary renews the credentials after each root key rotation, and the earlier ones are kept as `retired`.
 */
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
  /**
   * SHA-256 of the primary's public key info, hex. The secondary accepts only a peer with this key as its primary, because the
   * same CA has also signed every secondary, even a revoked one (R23).
   */
  readonly primaryPin: string;
  /** The client certificate of this secondary. */
  readonly identity: StoredCertificate;
  /** The X25519 pair to which the primary encrypts root keys for this secondary. */
  readonly packageKey: StoredKeyPair;
  /** The primary has revoked these credentials. A cluster that replaces it may not know that. */
  readonly isRevoked?: true | undefined;
  /** The root key rotation after which these credentials were renewed. Absent in those of an activation token. */
  readonly rotation?: string | undefined;
  /**
   * The certificates from before earlier root key rotations, newest first. They reach a peer that missed a rotation, or whoever
   * has the keys of that time.
   */
  readonly retired?: readonly LinkCertificates[] | undefined;
  /** The pins of the primary's other secondaries whose credentials are not renewed yet. */
  readonly awaited?: readonly string[] | undefined;
};

export type LinkCertificates = Pick<PrimaryLink, 'authority' | 'primaryPin' | 'identity'>;

/** How many retired certificates a link keeps. A former primary that has missed more rotations than this cannot be reached. */
export const RETIRED_MAX = 8;

/** Returns one copy of `link` for each set of its retired certificates. */
export function retiredLinks<L extends PrimaryLink>(link: L): readonly L[] {
  return (link.retired ?? []).map((retired) => ({ ...link, ...retired, retired: undefined }));
}

/** Returns `link` with the credentials under which its primary has, or had, the key `pin`. */
export function linkWithPin<L extends PrimaryLink>(
  link: L | undefined,
  pin: string | undefined,
): L | undefined {
  return link && [link, ...retiredLinks(link)].find(({ primaryPin }) => primaryPin === pin);
}

/**
 * Returns `link` with the credentials of `other`, if those are a renewal of the credentials in `link`. This keeps a stale copy of
 * the link from restoring the old ones.
 */
export function withRenewalOf<L extends PrimaryLink>(link: L, other: PrimaryLink | undefined): L {
  if (!other?.retired?.some(({ identity }) => identity.certificate === link.identity.certificate))
    return link;
  const { authority, primaryPin, identity, packageKey, rotation, retired, awaited } = other;
  return { ...link, authority, primaryPin, identity, packageKey, rotation, retired, awaited };
}

/** The primary's advertised addresses, or the one from the activation token until it has advertised any. */
export function primaryAddresses(link: PrimaryLink): readonly string[] {
  return link.knownAddresses.length > 0 ? link.knownAddresses : [link.primaryAddress];
}

/** The addresses to dial, in order and without duplicates. */
export function addressesOf(link: PrimaryLink): readonly string[] {
  return [...new Set([link.primaryAddress, ...link.knownAddresses])];
}

/** The secondary's client certificate, and the CA that must have signed the primary's. */
export function clientMaterialOf(link: Pick<PrimaryLink, 'authority' | 'identity'>): TlsMaterial {
  return { identity: loadCertificate(link.identity), authority: loadBytes(link.authority) };
}
