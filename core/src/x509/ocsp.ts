/**
 * Questions about one certificate to those who know whether it was revoked, and their answers (RFC 6960).
 *
 * An answer counts when the issuer of the certificate signed it, or somebody to whom the issuer gave a certificate for just
 * that; when it is about this very certificate; and in its time.
 */
import { type Bytes, toHex } from '../base/bytes.ts';
import { element, INTEGER, SEQUENCE } from '../base/der.ts';
import type { Env } from '../base/env.ts';
import { type Certificate, readCertificate, type Signed } from './certificate.ts';
import { isSignedBy } from './signature.ts';
import { bits, context, isTime, Malformed, objectId, partsOf, sequenceOf, time } from './values.ts';

export type Status = 'good' | 'revoked' | 'unknown';

export type Verdict = {
  readonly status: Status;
  /** When the responder knew it, ms since 1970. */
  readonly thisUpdate: number;
  /** ms since 1970; undefined when there is always newer knowledge. */
  readonly nextUpdate: number | undefined;
};

type Subject = { readonly certificate: Certificate; readonly issuer: Certificate };

const OCTET_STRING = 0x04;
const NULL: Bytes = Uint8Array.of(0x05, 0);
/** 1.3.14.3.2.26: responders know certificates by SHA-1 (RFC 5019, 2.1.1), which protects nothing here. */
const SHA1: Bytes = element(SEQUENCE, element(0x06, Uint8Array.of(0x2b, 0x0e, 0x03, 0x02, 0x1a)), NULL);

const BASIC_ANSWER = '1.3.6.1.5.5.7.48.1.1';
const OCSP_SIGNING = '1.3.6.1.5.5.7.3.9';
/** Clocks of servers are that much apart at most, ms. */
const LEEWAY_MS = 5 * 60_000;

function serialOf({ serial }: Certificate): Bytes {
  const digits = serial.toString(16);
  const even = digits.length % 2 === 0 ? digits : `0${digits}`;
  const bytes = Uint8Array.from(even.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
  return (bytes[0] ?? 0) < 0x80 ? bytes : Uint8Array.of(0, ...bytes);
}

/** How responders name the certificate: hashes of its issuer's name and key, and its serial number. */
function certificateId({ crypto }: Pick<Env, 'crypto'>, { certificate, issuer }: Subject): readonly Bytes[] {
  return [
    element(OCTET_STRING, crypto.digest('sha1', issuer.subject)),
    element(OCTET_STRING, crypto.digest('sha1', issuer.keyBits)),
    element(INTEGER, serialOf(certificate)),
  ];
}

/** An OCSPRequest, DER. */
export function ocspRequest(env: Pick<Env, 'crypto'>, subject: Subject): Bytes {
  const id = element(SEQUENCE, SHA1, ...certificateId(env, subject));
  return element(SEQUENCE, element(SEQUENCE, element(SEQUENCE, element(SEQUENCE, id))));
}

/** What an OCSPResponse (DER) says, or why it says nothing. */
export async function readVerdict(
  env: Pick<Env, 'crypto'>,
  answer: Bytes,
  subject: Subject,
  now: number,
): Promise<Verdict | string> {
  try {
    return await verdictOf(env, answer, subject, now);
  } catch (failure) {
    if (failure instanceof Malformed) return 'the answer is no OCSP response';
    throw failure;
  }
}

const REFUSALS: Readonly<Record<number, string>> = {
  1: 'malformed request',
  2: 'internal error',
  3: 'try later',
  5: 'signature required',
  6: 'unauthorized',
};

async function verdictOf(
  env: Pick<Env, 'crypto'>,
  answer: Bytes,
  subject: Subject,
  now: number,
): Promise<Verdict | string> {
  const [code, wrapped] = sequenceOf(answer);
  const refused = code?.content[0] ?? 0;
  if (refused !== 0) return `the responder says "${REFUSALS[refused] ?? refused}"`;
  const [kind, body] = sequenceOf(wrapped?.content);
  if (objectId(kind) !== BASIC_ANSWER) return 'the answer is of an unknown kind';
  const [data, algorithm, signature, certificates] = sequenceOf(body?.content);
  if (data === undefined || algorithm === undefined) throw new Malformed('no answer');
  const signed = { message: data.whole, algorithm: algorithm.whole, signature: bits(signature) };
  const helpers =
    certificates === undefined ? [] : sequenceOf(certificates.content).map(({ whole }) => whole);
  if (!(await isAnswered(env, signed, subject.issuer, helpers, now))) {
    return 'the answer is not signed by the issuer of the certificate';
  }
  const parts = sequenceOf(data.whole);
  const answers = parts.find(({ tag }) => tag === SEQUENCE);
  const wanted = certificateId(env, subject).map(toHex).join();
  for (const { whole } of partsOf(answers?.content)) {
    const [id, status, thisUpdate, ...rest] = sequenceOf(whole);
    const [, ...named] = sequenceOf(id?.whole);
    if (named.map((part) => toHex(part.whole)).join() !== wanted) continue;
    const next = rest.find(({ tag }) => tag === context(0));
    const nextUpdate = next && time(partsOf(next.content).find(isTime));
    const since = time(thisUpdate);
    if (since > now + LEEWAY_MS) return 'the answer is from the future';
    if (nextUpdate !== undefined && nextUpdate < now) return 'the answer is out of date';
    return { status: STATUSES[(status?.tag ?? 0) & 0x1f] ?? 'unknown', thisUpdate: since, nextUpdate };
  }
  return 'the answer is about another certificate';
}

const STATUSES: Readonly<Record<number, Status>> = { 0: 'good', 1: 'revoked', 2: 'unknown' };

async function isAnswered(
  env: Pick<Env, 'crypto'>,
  signed: Signed,
  issuer: Certificate,
  helpers: readonly Bytes[],
  now: number,
): Promise<boolean> {
  if (await isSignedBy(env, signed, issuer.publicKey)) return true;
  for (const der of helpers.slice(0, HELPERS_MAX)) {
    const helper = readCertificate(der);
    if (helper === undefined || helper.notBefore > now || helper.notAfter < now) continue;
    if (helper.extendedKeyUsages?.includes(OCSP_SIGNING) !== true) continue;
    if (!(await isSignedBy(env, helper, issuer.publicKey))) continue;
    if (await isSignedBy(env, signed, helper.publicKey)) return true;
  }
  return false;
}

/** Certificates that an answer may bring along. */
const HELPERS_MAX = 8;
