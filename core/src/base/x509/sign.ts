/** Builds and signs certificates (RFC 5280, section 4). The caller has already authorized them. */

import { type Bytes, toHex } from '../bytes.ts';
import type { Profile } from '../certificate-profile.ts';
import { BIT_STRING, element, OCTET_STRING } from '../der.ts';
import type { Entropy } from '../env.ts';
import type { Sign } from '../keys.ts';
import { ALTERNATIVE_NAMES, AUTHORITY_KEY_ID, type Certificate, SUBJECT_KEY_ID } from './certificate.ts';
import { keyIdOf } from './key-info.ts';
import type { Encoder } from './profile.ts';
import type { Algorithm } from './signature.ts';
import { context } from './values.ts';
import { type Extensions, sequence, writeExtensions, writeInteger, writeTime } from './write-values.ts';

export type Signature = { readonly sign: Sign; readonly algorithm: Algorithm };

export type Signer = Signature & { readonly certificate: Pick<Certificate, 'subject' | 'subjectKeyId'> };

/** The subject of a certificate or CSR: its names, its key and its profile. */
export type CertificateSubject = {
  /** The encoded subject, from `writeSubject`. */
  readonly subject: Bytes;
  /** The encoded names, from `writeNames`. */
  readonly names?: Bytes | undefined;
  readonly publicKey: Bytes;
  readonly profile: Profile;
};

export type CertificateTemplate = CertificateSubject & {
  readonly serial: bigint;
  /** ms since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** These override the extensions that follow from the other fields. */
  readonly extensions?: Extensions;
};

/** Generates a serial number: 158 random bits in the 20 bytes that RFC 5280 allows. */
export function newSerial(entropy: Entropy): bigint {
  return BigInt.asUintN(158, BigInt(`0x${toHex(entropy.bytes(20))}`)) | (1n << 158n);
}

/** Signs a certificate, and returns it in DER. */
export async function signCertificate(
  env: Encoder,
  signer: Signer,
  template: CertificateTemplate,
): Promise<Bytes> {
  const extensions = writeExtensions([
    ...(await subjectExtensions(env, template)),
    ...subjectKeyExtension(keyIdOf(env, template.publicKey)),
    ...(template.extensions ?? []),
    ...authorityKeyExtension(signer),
  ]);
  const body = sequence(
    element(context(0), writeInteger(2n)),
    writeInteger(template.serial),
    signer.algorithm.der,
    signer.certificate.subject,
    sequence(writeTime(template.notBefore), writeTime(template.notAfter)),
    template.subject,
    template.publicKey,
    element(context(3), extensions),
  );
  return sequence(...(await signedParts(signer, body)));
}

export async function subjectExtensions(
  { libraries }: Pick<Encoder, 'libraries'>,
  { profile, names, subject }: CertificateSubject,
): Promise<Extensions> {
  const shared = await libraries.encodeProfile(profile);
  // RFC 5280, 4.2.1.6.
  return names === undefined
    ? shared
    : [...shared, [ALTERNATIVE_NAMES, { critical: isEmptyName(subject), value: names }]];
}

export function isEmptyName(subject: Bytes): boolean {
  return subject.length === 2;
}

export function subjectKeyExtension(id: Bytes): Extensions {
  return id.length === 0 ? [] : [[SUBJECT_KEY_ID, { critical: false, value: element(OCTET_STRING, id) }]];
}

export function authorityKeyExtension({ certificate: { subjectKeyId } }: Signer): Extensions {
  return subjectKeyId.length === 0
    ? []
    : [[AUTHORITY_KEY_ID, { critical: false, value: sequence(element(0x80, subjectKeyId)) }]];
}

/** Signs `body`, and returns the three elements that begin every signed document: body, algorithm and signature. */
export async function signedParts({ sign, algorithm }: Signature, body: Bytes): Promise<readonly Bytes[]> {
  return [body, algorithm.der, element(BIT_STRING, Uint8Array.of(0), await sign(algorithm.scheme, body))];
}
