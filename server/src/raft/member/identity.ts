/**
 * A node's credentials for the tunnels. The cluster's CA only keeps strangers out of the TLS handshake: every node has its
 * key, to admit others. What makes a node trusted is its pin in the registry, so a removed node gains nothing from the key.
 * For the same reason the certificates do not expire, and no clock has to be right.
 */
import { type Bytes, toBase64, toHex } from '@holdfast/core/base/bytes';
import type { Certificate, Crypto } from '@holdfast/core/base/crypto';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';

/** DER, in base64. */
export type StoredCertificate = { readonly certificate: string; readonly privateKey: string };

export type Credentials = { readonly authority: StoredCertificate; readonly identity: StoredCertificate };

/** The end is RFC 5280's date for "no well-defined expiration" (4.1.2.5). */
const PROFILE = {
  notBefore: Date.UTC(1970, 0, 2),
  notAfter: Date.UTC(9999, 11, 31, 23, 59, 59),
  curve: 'P-256',
} as const;

export async function newAuthority(crypto: Crypto): Promise<StoredCertificate> {
  return stored(await crypto.createAuthority({ ...PROFILE, commonName: 'Holdfast Raft CA' }));
}

export async function newCredentials(crypto: Crypto, authority: StoredCertificate): Promise<Credentials> {
  const name = 'node.raft.holdfast.internal';
  const identity = await crypto.createLeaf(loaded(authority), {
    ...PROFILE,
    commonName: name,
    dnsNames: [name],
  });
  return { authority, identity: stored(identity) };
}

export function materialOf({ authority, identity }: Credentials): TlsMaterial {
  return { identity: loaded(identity), authority: loaded(authority).certificate };
}

export function pinOf(crypto: Crypto, certificate: Bytes): string {
  return toHex(crypto.spkiFingerprint(certificate));
}

export function ownPin(crypto: Crypto, { identity }: Credentials): string {
  return pinOf(crypto, loaded(identity).certificate);
}

function stored({ certificate, privateKey }: Certificate): StoredCertificate {
  return { certificate: toBase64(certificate), privateKey: toBase64(privateKey) };
}

function loaded({ certificate, privateKey }: StoredCertificate): Certificate {
  return { certificate: Buffer.from(certificate, 'base64'), privateKey: Buffer.from(privateKey, 'base64') };
}
