/**
 * A key and its certificate from a PKCS#12 file (RFC 7292). Azure's library reads only PEM, and Node.js opens such a file only
 * for TLS. The MAC is not checked: the file is the operator's, and a wrong password yields no key that matches a certificate.
 *
 * `@peculiar/asn1-pfx` parses, and `node-forge` decrypts (docs/decisions/dependencies.md).
 */
/// <reference path="./node-forge.d.ts" />
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type Bytes, toHex } from '@holdfast/core/base/bytes';
import { sequenceOf } from '@holdfast/core/base/x509/values';
import { type ContentInfo, EncryptedContentInfo, id_data } from '@peculiar/asn1-cms';
import {
  AuthenticatedSafe,
  CertBag,
  id_certBag,
  id_keyBag,
  id_pbeWithSHAAnd128BitRC2_CBC,
  id_pkcs8ShroudedKeyBag,
  PFX,
  PKCS8ShroudedKeyBag,
  SafeContents,
} from '@peculiar/asn1-pfx';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import type { AlgorithmIdentifier } from '@peculiar/asn1-x509';
import forge from 'node-forge';

/** Null is the empty password without its terminator, as some programs encode it. */
type Password = string | null;

const PBES2 = '1.2.840.113549.1.5.13';

// The library uses the PBKDF2 of Node.js only when a digest is given by name. Its own would block the event loop 40 times as long.
const { pbkdf2 } = forge.pkcs5;
forge.pkcs5.pbkdf2 = (password, salt, iterations, bytes, digest) =>
  pbkdf2(password, salt, iterations, bytes, typeof digest === 'string' ? digest : digest.algorithm);

/** Converts a PKCS#12 file to PEM: the unencrypted key, then its certificate. The result is secret. */
export function pemOfPkcs12(file: Bytes, text: string): string {
  let cause: unknown;
  for (const password of text === '' ? [text, null] : [text]) {
    try {
      return open(file, password);
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(
    'could not read a private key and its certificate from the PKCS#12 file: check AZURE_CLIENT_CERTIFICATE_PASSWORD, or convert the file to PEM',
    { cause },
  );
}

function open(file: Bytes, password: Password): string {
  const safes = AsnConvert.parse(octetsIn(AsnConvert.parse(file, PFX).authSafe.content), AuthenticatedSafe);
  const bags = [...safes].flatMap((safe) => AsnConvert.parse(contentOf(safe, password), SafeContents));
  const valuesOf = (id: string) =>
    bags.filter(({ bagId }) => bagId === id).map(({ bagValue }) => Buffer.from(bagValue));
  const [stored] = [
    ...valuesOf(id_keyBag),
    ...valuesOf(id_pkcs8ShroudedKeyBag)
      .map((value) => AsnConvert.parse(value, PKCS8ShroudedKeyBag))
      .map((bag) => decrypt(bag.encryptionAlgorithm, bag.encryptedData, password)),
  ];
  const key = createPrivateKey({ key: present(stored), format: 'der', type: 'pkcs8' });
  const certificate = valuesOf(id_certBag)
    .map((value) => new X509Certificate(octetsIn(AsnConvert.parse(value, CertBag).certValue)))
    .find((one) => one.checkPrivateKey(key));
  return `${key.export({ format: 'pem', type: 'pkcs8' })}${present(certificate)}`;
}

function contentOf({ contentType, content }: ContentInfo, password: Password): Buffer {
  if (contentType === id_data) return octetsIn(content);
  const [_version, encrypted] = sequenceOf(Buffer.from(content));
  const info = AsnConvert.parse(present(encrypted).whole, EncryptedContentInfo);
  return decrypt(info.contentEncryptionAlgorithm, present(info.encryptedContent?.value), password);
}

function decrypt(
  { algorithm, parameters }: AlgorithmIdentifier,
  encrypted: OctetString,
  password: Password,
): Buffer {
  const cipher = cipherOf(algorithm, Buffer.from(present(parameters ?? undefined)), password);
  cipher.update(forge.util.createBuffer(Buffer.from(encrypted.buffer).toString('latin1')));
  if (!cipher.finish()) throw new Error('the padding is wrong');
  return Buffer.from(cipher.output.getBytes(), 'latin1');
}

function cipherOf(algorithm: string, parameters: Buffer, password: Password) {
  if (algorithm === id_pbeWithSHAAnd128BitRC2_CBC) return rc2With128Bits(parameters, password);
  // PBES2 takes the password in UTF-8. The library encodes it only for the older schemes.
  const encoded = algorithm === PBES2 ? Buffer.from(password ?? '').toString('latin1') : password;
  return forge.pbe.getCipher(algorithm, forge.asn1.fromDer(parameters.toString('latin1')), encoded);
}

/** The library has this cipher and its key derivation, but does not know the scheme's OID. */
function rc2With128Bits(parameters: Buffer, password: Password) {
  const [salt, count] = sequenceOf(parameters).map(({ content }) => Buffer.from(content));
  const iterations = Number.parseInt(toHex(present(count)), 16);
  if (iterations > forge.pbe.maxIterations) throw new Error('too many iterations');
  const derive = (purpose: 1 | 2, bytes: number) =>
    forge.pbe.generatePkcs12Key(
      password,
      forge.util.createBuffer(present(salt).toString('latin1')),
      purpose,
      iterations,
      bytes,
    );
  return forge.rc2.startDecrypting(derive(1, 16), derive(2, 8));
}

function octetsIn(der: ArrayBuffer): Buffer {
  return Buffer.from(AsnConvert.parse(der, OctetString).buffer);
}

function present<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('a part is missing or unsupported');
  return value;
}
