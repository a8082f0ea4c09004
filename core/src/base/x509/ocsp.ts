/**
 * The OCSP client (RFC 6960): identifies a certificate to a responder, and verifies the response.
 *
 * A response is trusted if the certificate's issuer or its delegated responder signed it, it covers this certificate, and it is
 * current. Only "good" needs all that: a response that says "revoked", or may say so, fails the login even if it cannot be
 * verified.
 */
import { type Bytes, toHex } from '../bytes.ts';
import { EXTENDED_KEY_USAGES } from '../certificate-profile.ts';
import type { Env } from '../env.ts';
import type { CertificateId, OcspResponse, OcspStatus } from '../libraries.ts';
import { type Certificate, readCertificate } from './certificate.ts';
import { isSignedBy } from './signature.ts';
import { writeInteger } from './write-values.ts';

export type RevocationStatus = OcspStatus;

/** A response that may say "revoked", but cannot be verified. */
export type DoubtfulStatus = { readonly status: 'doubtful'; readonly reason: string };

type Subject = { readonly certificate: Certificate; readonly issuer: Certificate };

/** The allowed clock skew, ms. */
const LEEWAY_MS = 5 * 60_000;

/** Builds the CertID. Responders identify certificates by SHA-1 (RFC 5019, 2.1.1), which has no security role here. */
export function certificateId(
  { crypto }: Pick<Env, 'crypto'>,
  { certificate, issuer }: Subject,
): CertificateId {
  return {
    nameHash: crypto.digest('sha1', issuer.subject),
    keyHash: crypto.digest('sha1', issuer.keyBits),
    serial: writeInteger(certificate.serial),
  };
}

/** Verifies an OCSPResponse (DER) and returns the status, or a message that says why it gives none. */
export async function readOcspStatus(
  env: Pick<Env, 'crypto' | 'libraries'>,
  der: Bytes,
  subject: Subject,
  now: number,
): Promise<RevocationStatus | DoubtfulStatus | string> {
  const response = await env.libraries.decodeOcspResponse(der, certificateId(env, subject));
  if (typeof response === 'string') {
    return isSuccessful(der) ? { status: 'doubtful', reason: 'the OCSP response cannot be read' } : response;
  }
  const result = await verifiedStatus(env, response, subject.issuer, now);
  if (!response.revokesSerial || (typeof result !== 'string' && result.status === 'revoked')) return result;
  const why = typeof result === 'string' ? result : 'the OCSP response is inconsistent';
  return { status: 'doubtful', reason: `the OCSP responder says "revoked", although ${why}` };
}

/** Whether `der` starts like a successful response. It may be truncated. */
function isSuccessful(der: Bytes): boolean {
  return /^30(?:[0-7].|80|81..|82.{4}|83.{6})0a0100/.test(toHex(der.subarray(0, 8)));
}

async function verifiedStatus(
  env: Pick<Env, 'crypto'>,
  response: OcspResponse,
  issuer: Certificate,
  now: number,
): Promise<RevocationStatus | string> {
  if (!(await isSignedByResponder(env, response, issuer, now))) {
    return 'the response is not signed by the issuer of the certificate, or is signed with SHA-1';
  }
  const { certStatus: result } = response;
  if (result === undefined) return 'the response is for another certificate';
  if (result.thisUpdate > now + LEEWAY_MS) return 'the response is dated in the future';
  return (result.nextUpdate ?? now) < now ? 'the response is out of date' : result;
}

async function isSignedByResponder(
  env: Pick<Env, 'crypto'>,
  signed: OcspResponse,
  issuer: Certificate,
  now: number,
): Promise<boolean> {
  if (await isSignedBy(env, signed, issuer.publicKey)) return true;
  for (const { der, message } of signed.certificates.slice(0, RESPONDER_CERTIFICATES_MAX)) {
    const responder = readCertificate(der);
    if (responder === undefined || responder.notBefore > now || responder.notAfter < now) continue;
    if (responder.extendedKeyUsages?.includes(EXTENDED_KEY_USAGES.ocspsigning) !== true) continue;
    if (!(await isSignedBy(env, { ...responder, message }, issuer.publicKey))) continue;
    if (await isSignedBy(env, signed, responder.publicKey)) return true;
  }
  return false;
}

/** The maximum number of delegated responder certificates that are tried. */
const RESPONDER_CERTIFICATES_MAX = 8;
