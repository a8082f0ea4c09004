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

/** The other end of a connection: its node, and its process. All processes of a node of version 0.2.0 look alike. */
export type Remote = { readonly pin: string; readonly instance: string };

/** The end is RFC 5280's date for "no well-defined expiration" (4.1.2.5). */
const PROFILE = {
  notBefore: Date.UTC(1970, 0, 2),
  notAfter: Date.UTC(9999, 11, 31, 23, 59, 59),
  curve: 'P-256',
} as const;
const NODE_NAME = 'node.raft.holdfast.internal';
const LEAF = { ...PROFILE, commonName: NODE_NAME, dnsNames: [NODE_NAME] };

export async function newAuthority(crypto: Crypto): Promise<StoredCertificate> {
  return stored(await crypto.createAuthority({ ...PROFILE, commonName: 'Holdfast Raft CA' }));
}

export async function newCredentials(crypto: Crypto, authority: StoredCertificate): Promise<Credentials> {
  return { authority, identity: stored(await crypto.createLeaf(loaded(authority), LEAF)) };
}

/** Each process certifies the node's key anew, so every TLS handshake tells a node from a copy of it. */
export async function newInstance(
  crypto: Crypto,
  { authority, identity }: Credentials,
): Promise<TlsMaterial> {
  const { privateKey } = loaded(identity);
  return {
    identity: await crypto.createLeaf(loaded(authority), { ...LEAF, privateKey }),
    authority: loaded(authority).certificate,
  };
}

export function remoteOf(crypto: Crypto, certificate: Bytes): Remote {
  return { pin: toHex(crypto.spkiFingerprint(certificate)), instance: toHex(crypto.sha256(certificate)) };
}

export function ownPin(crypto: Crypto, { identity }: Credentials): string {
  return remoteOf(crypto, loaded(identity).certificate).pin;
}

function stored({ certificate, privateKey }: Certificate): StoredCertificate {
  return { certificate: toBase64(certificate), privateKey: toBase64(privateKey) };
}

function loaded({ certificate, privateKey }: StoredCertificate): Certificate {
  return { certificate: Buffer.from(certificate, 'base64'), privateKey: Buffer.from(privateKey, 'base64') };
}
