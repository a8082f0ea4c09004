/** The checks of a certificate signing request. */

import { type Bytes, fromBase64Lines } from '../../../base/bytes.ts';
import { SEQUENCE } from '../../../base/der.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { ALTERNATIVE_NAMES, AUTHORITY_KEY_ID, BASIC_CONSTRAINTS } from '../../../base/x509/certificate.ts';
import { type PublicKeyInfo, publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import type { CertificateTemplate } from '../../../base/x509/sign.ts';
import { isSignedByAllowingSha1 } from '../../../base/x509/signature.ts';
import { readSigningRequest, type SigningRequest } from '../../../base/x509/signing-request.ts';
import { sequenceOf } from '../../../base/x509/values.ts';
import { type Extensions, sequence } from '../../../base/x509/write-values.ts';
import { onlyBlock } from './encoding.ts';
import { RSA_BITS_MIN } from './new-key.ts';
import type { Role } from './role.ts';
import { checkCount } from './settings.ts';

/** A CSR whose signature is valid, and whose key the role allows. */
export type CheckedRequest = SigningRequest & { readonly key: PublicKeyInfo };

/** Decodes a CSR from PEM, or from the base64 that the format "der" returns. */
export function requestIn(given = ''): Bytes {
  if (given === '') throw badRequest('"csr" is empty');
  const der = onlyBlock(given, 'CERTIFICATE REQUEST')?.der ?? fromBase64Lines(given);
  if (der?.[0] !== SEQUENCE) throw badRequest('csr contains no data');
  return der;
}

/** Parses a CSR. Throws Refusal 400 unless its signature is valid and the role allows its key. */
export async function checkedRequest(env: Env, der: Bytes, role: Role): Promise<CheckedRequest> {
  const csr = readSigningRequest(der);
  if (csr === undefined) throw badRequest('certificate request could not be parsed');
  checkCount('the list of extensions in the CSR', [...csr.extensions]);
  const key = publicKeyInfoOf(csr.publicKey);
  if (key === undefined)
    throw badRequest('Unknown key type in CSR: use RSA, Ed25519, or ECDSA on a NIST curve');
  if (role.key_type !== 'any') {
    if (key.type !== role.key_type) throw badRequest(`role requires keys of type ${role.key_type}`);
    if (key.type !== 'ed25519' && key.bits < role.key_bits)
      throw badRequest(
        `role requires a minimum of a ${role.key_bits}-bit key, but CSR's key is ${key.bits} bits`,
      );
  }
  if (key.type === 'rsa' && key.bits < RSA_BITS_MIN)
    throw badRequest(`RSA keys < ${RSA_BITS_MIN} bits are unsafe and not supported`);
  if (!(await isSignedByAllowingSha1(env, csr, csr.publicKey))) throw badRequest('request signature invalid');
  return { ...csr, key };
}

/** Returns the subject and extensions as the CSR has them. Only the endpoint decides whether a certificate is a CA. */
export function verbatimParts(
  csr: SigningRequest,
): Pick<CertificateTemplate, 'subject' | 'names'> & { readonly extensions: Extensions } {
  return {
    subject: csr.subject,
    names: undefined,
    extensions: [...csr.extensions].filter(([id]) => id !== BASIC_CONSTRAINTS && id !== AUTHORITY_KEY_ID),
  };
}

/** Like `verbatimParts`, for a leaf, which keeps CA:FALSE. */
export function verbatimLeaf(csr: SigningRequest): ReturnType<typeof verbatimParts> {
  if (csr.isAuthority)
    throw badRequest('refusing to accept CSR with Basic Constraints extension setting isCA=true');
  const parts = verbatimParts(csr);
  const basic = csr.extensions.get(BASIC_CONSTRAINTS);
  // FALSE is the default, which DER leaves out.
  return basic === undefined
    ? parts
    : { ...parts, extensions: [...parts.extensions, [BASIC_CONSTRAINTS, { ...basic, value: sequence() }]] };
}

/** Refusal 400 for alternative names that no role can allow, and that the certificate would lack. */
export function checkNameKinds({ extensions, alternativeNames, otherNames }: SigningRequest): void {
  const requested = sequenceOf(extensions.get(ALTERNATIVE_NAMES)?.value ?? sequence());
  if (requested.length > [...Object.values(alternativeNames), otherNames].flat().length)
    throw badRequest(
      'the CSR has a subject alternative name that is not a DNS name, email address, IP address, URI or UTF-8 other name; remove it, or use sign-verbatim',
    );
}
