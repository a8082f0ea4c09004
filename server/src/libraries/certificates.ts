/**
 * X.509 certificates of a replication set or a deployment: its own CA, and the leaf certificates that nodes present to each
 * other.
 */

import { createPrivateKey, createPublicKey, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Certificate, CertificateCurve } from '@holdfast/core/base/crypto';

type Subject = {
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly privateKey: Bytes;
  readonly curve: CertificateCurve;
};

/** The key and signature algorithms of each curve. The hash matches the curve's strength. */
const ALGORITHMS = {
  'P-521': { key: { name: 'ECDSA', namedCurve: 'P-521' }, signature: { name: 'ECDSA', hash: 'SHA-512' } },
  'P-256': { key: { name: 'ECDSA', namedCurve: 'P-256' }, signature: { name: 'ECDSA', hash: 'SHA-256' } },
} as const satisfies Record<CertificateCurve, unknown>;
const SERIAL_BYTES = 16;

/** Loads the library when the first certificate is created. That takes about 150 ms, which startup need not pay. */
async function library() {
  // The library's container asks for this polyfill before it is loaded itself.
  await import('reflect-metadata');
  return import('@peculiar/x509');
}

/** Creates a self-signed CA that signs only leaf certificates. Times are ms since 1970; X.509 keeps whole seconds. */
export async function createAuthority(options: {
  commonName: string;
  notBefore: number;
  notAfter: number;
  curve?: CertificateCurve;
}): Promise<Certificate> {
  const x509 = await library();
  const { key, signature } = ALGORITHMS[options.curve ?? 'P-521'];
  const keys = await webcrypto.subtle.generateKey(key, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      serialNumber: serial(),
      name: [{ CN: [options.commonName] }],
      notBefore: new Date(options.notBefore),
      notAfter: new Date(options.notAfter),
      signingAlgorithm: signature,
      keys,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  return { certificate: new Uint8Array(certificate.rawData), privateKey: await exported(keys.privateKey) };
}

/** Creates a leaf certificate signed by `authority`, for both ends of a TLS connection. */
export async function createLeaf(
  authority: Certificate,
  options: {
    commonName: string;
    dnsNames: readonly string[];
    /** PKCS#8. By default a key is generated. */
    privateKey?: Bytes;
    notBefore: number;
    notAfter: number;
    curve?: CertificateCurve;
  },
): Promise<Certificate> {
  const x509 = await library();
  const { key, signature } = ALGORITHMS[options.curve ?? 'P-521'];
  const issuer = new x509.X509Certificate(new Uint8Array(authority.certificate));
  const signingKey = await webcrypto.subtle.importKey(
    'pkcs8',
    new Uint8Array(authority.privateKey),
    key,
    false,
    ['sign'],
  );
  const keys = await (options.privateKey
    ? imported(options.privateKey, key)
    : webcrypto.subtle.generateKey(key, true, ['sign', 'verify']));
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: serial(),
      subject: [{ CN: [options.commonName] }],
      issuer: issuer.subjectName,
      notBefore: new Date(options.notBefore),
      notAfter: new Date(options.notAfter),
      signingAlgorithm: signature,
      publicKey: keys.publicKey,
      signingKey,
      extensions: [
        ...(await leafExtensions(options.dnsNames)),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
        await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  return { certificate: new Uint8Array(certificate.rawData), privateKey: await exported(keys.privateKey) };
}

/** A PKCS#10 request for a leaf like those of `createLeaf`. */
export async function createRequest({ commonName, dnsNames, privateKey, curve }: Subject): Promise<Bytes> {
  const x509 = await library();
  const { key, signature } = ALGORITHMS[curve];
  const request = await x509.Pkcs10CertificateRequestGenerator.create(
    {
      name: [{ CN: [commonName] }],
      keys: await imported(privateKey, key),
      signingAlgorithm: signature,
      extensions: await leafExtensions(dnsNames),
    },
    webcrypto,
  );
  return new Uint8Array(request.rawData);
}

/** Whether `der` is a valid request with the key and extensions that `createRequest` would give it. */
export async function isRequestFor(der: Uint8Array, subject: Subject): Promise<boolean> {
  const { Pkcs10CertificateRequest } = await library();
  const wanted = new Pkcs10CertificateRequest(new Uint8Array(await createRequest(subject)));
  try {
    const found = new Pkcs10CertificateRequest(new Uint8Array(der));
    const hasExtensions = wanted.extensions.every((extension, at) => extension.equal(found.extensions[at]));
    return hasExtensions && (await found.verify(webcrypto)) && found.publicKey.equal(wanted.publicKey);
  } catch {
    // The library reports an invalid request only by throwing.
    return false;
  }
}

async function leafExtensions(dnsNames: readonly string[]) {
  const x509 = await library();
  return [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    new x509.SubjectAlternativeNameExtension(
      dnsNames.map((value) => ({
        type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const),
        value,
      })),
    ),
  ];
}

async function imported(
  pkcs8: Bytes,
  algorithm: webcrypto.EcKeyImportParams,
): Promise<webcrypto.CryptoKeyPair> {
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  return {
    privateKey: key.toCryptoKey(algorithm, true, ['sign']),
    publicKey: createPublicKey(key).toCryptoKey(algorithm, true, ['verify']),
  };
}

async function exported(key: webcrypto.CryptoKey): Promise<Bytes> {
  return new Uint8Array(await webcrypto.subtle.exportKey('pkcs8', key));
}

/** A positive number of full length, so that no certificate's serial begins with a zero byte (RFC 5280). */
function serial(): string {
  const bytes = randomBytes(SERIAL_BYTES);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}
