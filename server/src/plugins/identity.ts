/**
 * The server's TLS certificate for one run of one plugin. That plugin trusts no other certificate, so no plugin can use the
 * sockets of another.
 */
import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { BIT_STRING, CONTEXT_0, element } from '@holdfast/core/base/der';
import { ALTERNATIVE_NAMES } from '@holdfast/core/base/x509/certificate';
import { writeSubject } from '@holdfast/core/base/x509/names';
import { context } from '@holdfast/core/base/x509/values';
import {
  sequence,
  writeExtensions,
  writeInteger,
  writeObjectId,
  writeTime,
} from '@holdfast/core/base/x509/write-values';

/** The name that go-plugin expects in the certificates of both sides. */
export const TLS_NAME = 'localhost';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const DNS_NAME = 0x82;

export type Identity = { readonly certificate: X509Certificate; readonly key: KeyObject };

/** PEM. `peer` is the only certificate that is trusted. */
export type MutualTls = { readonly certificate: Buffer; readonly key: Buffer; readonly peer: Buffer };

/** Generates a TLS identity for plugin connections. It is valid at any time, because its key ends with the process. */
export function createIdentity(): Identity {
  const { privateKey: key, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const algorithm = sequence(writeObjectId(ECDSA_WITH_SHA256));
  const name = writeSubject({ commonName: [TLS_NAME] });
  const names = sequence(element(DNS_NAME, Buffer.from(TLS_NAME)));
  const body = sequence(
    element(CONTEXT_0, writeInteger(2n)),
    writeInteger(1n),
    algorithm,
    name,
    sequence(writeTime(0), writeTime(Date.UTC(9999, 0))),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
    element(context(3), writeExtensions([[ALTERNATIVE_NAMES, { critical: false, value: names }]])),
  );
  const signature = element(BIT_STRING, Uint8Array.of(0), sign('sha256', body, key));
  return { certificate: new X509Certificate(sequence(body, algorithm, signature)), key };
}

export function mutualTls({ certificate, key }: Identity, peer: string): MutualTls {
  return {
    certificate: Buffer.from(certificate.toString()),
    key: Buffer.from(key.export({ type: 'pkcs8', format: 'pem' })),
    peer: Buffer.from(peer),
  };
}
