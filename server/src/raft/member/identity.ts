/**
 * A node's TLS credentials for connections to other nodes. The cluster's CA only keeps outsiders out of the handshake: every node
 * has the CA's key, so that it can admit others. A node is trusted only if its pin, the SHA-256 of its public key, is in the
 * cluster's list of nodes (the registry). So a removed node gains nothing from the CA's key, the certificates need not expire,
 * and no clock has to be right.
 */
import { randomBytes, sign } from 'node:crypto';
import { type Bytes, toBase64, toHex } from '@holdfast/core/base/bytes';
import type { Certificate, Crypto } from '@holdfast/core/base/crypto';
import { BIT_STRING, element, elementsIn, INTEGER, readElement, SEQUENCE } from '@holdfast/core/base/der';
import { Fault } from '@holdfast/core/base/refusal';
import { ALWAYS_VALID } from '@holdfast/core/replication/link/enroll/ca';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';

/** DER, in base64. */
export type StoredCertificate = { readonly certificate: string; readonly privateKey: string };

export type Credentials = { readonly authority: StoredCertificate; readonly identity: StoredCertificate };

/** The other end of a connection: `pin` identifies its node, and `instance` its process. */
export type Remote = { readonly pin: string; readonly instance: string };

const PROFILE = { ...ALWAYS_VALID, curve: 'P-256' } as const;
const SERIAL_RANDOM_BYTES = 15;
const NODE_NAME = 'node.raft.holdfast.internal';
const LEAF = { ...PROFILE, commonName: NODE_NAME, dnsNames: [NODE_NAME] };

export async function newCa(crypto: Crypto): Promise<StoredCertificate> {
  return stored(await crypto.createAuthority({ ...PROFILE, commonName: 'Holdfast Raft CA' }));
}

export async function newCredentials(crypto: Crypto, authority: StoredCertificate): Promise<Credentials> {
  return { authority, identity: stored(await crypto.createLeaf(loaded(authority), LEAF)) };
}

/**
 * Creates the TLS material of this process. Each process signs the node's certificate again with a serial number of its own, so
 * every TLS handshake distinguishes a node from a copy of it. The fields are those of RFC 5280, 4.1. Loading the certificate
 * library for this would delay every start.
 */
export function newInstance(credentials: Credentials): TlsMaterial {
  const [authority, identity] = [loaded(credentials.authority), loaded(credentials.identity)];
  const outer = readElement(identity.certificate, SEQUENCE);
  const [signed, algorithm] = (outer && elementsIn(outer.content)) ?? [];
  const [version, _serial, ...rest] = (signed && elementsIn(signed.content)) ?? [];
  if (algorithm === undefined || version === undefined)
    throw new Fault('the certificate in member.json is damaged');
  // The first byte keeps the number positive and its encoding minimal.
  const serial = element(INTEGER, Uint8Array.of(1), randomBytes(SERIAL_RANDOM_BYTES));
  const body = element(SEQUENCE, version.whole, serial, ...rest.map(({ whole }) => whole));
  const signature = sign('sha256', body, {
    key: Buffer.from(authority.privateKey),
    format: 'der',
    type: 'pkcs8',
  });
  const certificate = element(
    SEQUENCE,
    body,
    algorithm.whole,
    element(BIT_STRING, Uint8Array.of(0), signature),
  );
  return { identity: { ...identity, certificate }, authority: authority.certificate };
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
