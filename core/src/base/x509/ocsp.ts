/**
 * Questions about one certificate to those who know whether it was revoked, and their answers (RFC 6960).
 *
 * An answer counts when the issuer of the certificate signed it, or somebody to whom the issuer gave a certificate for just
 * that; when it is about this very certificate; and in its time. Only "good" needs all that: an answer that says "revoked", or
 * may say so, stops a login however doubtful it is.
 */
import { type Bytes, toHex } from '../bytes.ts';
import { EXTENDED_KEY_USAGES } from '../certificate-profile.ts';
import type { Env } from '../env.ts';
import type { CertificateId, OcspResponse, OcspStatus } from '../libraries.ts';
import { type Certificate, readCertificate } from './certificate.ts';
import { isSignedBy } from './signature.ts';
import { writeInteger } from './write-values.ts';

export type RevocationStatus = OcspStatus;

/** An answer that may be negative, and cannot be relied on. */
export type DoubtfulStatus = { readonly status: 'doubtful'; readonly reason: string };

type Subject = { readonly certificate: Certificate; readonly issuer: Certificate };

/** Clocks of servers are that much apart at most, ms. */
const LEEWAY_MS = 5 * 60_000;

/** Responders know certificates by SHA-1 (RFC 5019, 2.1.1), which protects nothing here. */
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

/** What an OCSPResponse (DER) says, or why it says nothing. */
export async function readOcspStatus(
  env: Pick<Env, 'crypto' | 'libraries'>,
  der: Bytes,
  subject: Subject,
  now: number,
): Promise<RevocationStatus | DoubtfulStatus | string> {
  const answer = await env.libraries.decodeOcspResponse(der, certificateId(env, subject));
  if (typeof answer === 'string') {
    return isSuccessful(der) ? { status: 'doubtful', reason: 'the OCSP response cannot be read' } : answer;
  }
  const verdict = await reliableVerdict(env, answer, subject.issuer, now);
  if (!answer.revokesSerial || (typeof verdict !== 'string' && verdict.status === 'revoked')) return verdict;
  const why = typeof verdict === 'string' ? verdict : 'the OCSP response is inconsistent';
  return { status: 'doubtful', reason: `the OCSP responder says "revoked", although ${why}` };
}

/** Whether it begins as a response that holds a status. It may be cut off. */
function isSuccessful(der: Bytes): boolean {
  return /^30(?:[0-7].|80|81..|82.{4}|83.{6})0a0100/.test(toHex(der.subarray(0, 8)));
}

async function reliableVerdict(
  env: Pick<Env, 'crypto'>,
  answer: OcspResponse,
  issuer: Certificate,
  now: number,
): Promise<RevocationStatus | string> {
  if (!(await isAnswered(env, answer, issuer, now))) {
    return 'the response is not signed by the issuer of the certificate, or is signed with SHA-1';
  }
  const { verdict } = answer;
  if (verdict === undefined) return 'the response is for another certificate';
  if (verdict.thisUpdate > now + LEEWAY_MS) return 'the response is dated in the future';
  return (verdict.nextUpdate ?? now) < now ? 'the response is out of date' : verdict;
}

async function isAnswered(
  env: Pick<Env, 'crypto'>,
  signed: OcspResponse,
  issuer: Certificate,
  now: number,
): Promise<boolean> {
  if (await isSignedBy(env, signed, issuer.publicKey)) return true;
  for (const { der, message } of signed.certificates.slice(0, HELPERS_MAX)) {
    const helper = readCertificate(der);
    if (helper === undefined || helper.notBefore > now || helper.notAfter < now) continue;
    if (helper.extendedKeyUsages?.includes(EXTENDED_KEY_USAGES.ocspsigning) !== true) continue;
    if (!(await isSignedBy(env, { ...helper, message }, issuer.publicKey))) continue;
    if (await isSignedBy(env, signed, helper.publicKey)) return true;
  }
  return false;
}

/** Certificates that an answer may bring along. */
const HELPERS_MAX = 8;
