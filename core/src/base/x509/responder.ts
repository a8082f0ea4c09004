/** The OCSP responder (RFC 6960): parses requests and signs responses. */

import { type Bytes, EMPTY, equalConstantTime } from '../bytes.ts';
import { type Element, element, INTEGER, OCTET_STRING, SEQUENCE } from '../der.ts';
import type { Env } from '../env.ts';
import type { HashAlgorithm } from '../keys.ts';
import { type Certificate, type Extension, extensionsOf } from './certificate.ts';
import { type Signer, signedParts } from './sign.ts';
import { HASHES } from './signature.ts';
import { context, Malformed, objectId, partsOf, readInteger, sequenceOf, wellFormed } from './values.ts';
import { sequence, writeExtensions, writeGeneralizedTime, writeObjectId } from './write-values.ts';

/** A CertID. */
export type StatusQuery = {
  readonly der: Bytes;
  readonly hash: HashAlgorithm;
  readonly nameHash: Bytes;
  readonly keyHash: Bytes;
  readonly serial: bigint;
};

/** An OCSP request. `questions` has the certificates whose status is requested. */
export type StatusRequest = {
  readonly questions: readonly StatusQuery[];
  readonly nonce: Extension | undefined;
};

/** The status of a certificate. A number is the time of its revocation. */
export type Status = 'good' | 'unknown' | number;

const SHA1 = '1.3.14.3.2.26';
const BASIC_RESPONSE = '1.3.6.1.5.5.7.48.1.1';
const NONCE = '1.3.6.1.5.5.7.48.1.2';
/** The limit of RFC 9654, including tag and length. */
const NONCE_BYTES_MAX = 131;
const ENUMERATED = 0x0a;
const OUTCOMES = { successful: 0, malformed: 1, unauthorized: 6 } as const;

export function readStatusRequest(der: Bytes): StatusRequest | undefined {
  return wellFormed(() => {
    const parts = sequenceOf(sequenceOf(der)[0]?.whole);
    const queries = partsOf(parts.find(({ tag }) => tag === SEQUENCE)?.content).map(parseQuery);
    const nonce = extensionsOf(parts.find(({ tag }) => tag === context(2))).get(NONCE);
    return queries.length === 0 || (nonce?.value.length ?? 0) > NONCE_BYTES_MAX
      ? undefined
      : { questions: queries, nonce };
  });
}

function parseQuery({ whole }: Element): StatusQuery {
  const der = sequenceOf(whole)[0]?.whole ?? EMPTY;
  const [algorithm, name, key, serial, more] = sequenceOf(der);
  const id = objectId(sequenceOf(algorithm?.whole)[0]);
  const hash = id === SHA1 ? 'sha1' : HASHES.get(id);
  if (!hash || !name || !key || serial?.tag !== INTEGER || more)
    throw new Malformed('no id of a certificate');
  return { der, hash, nameHash: name.content, keyHash: key.content, serial: readInteger(serial.content) };
}

/** Whether the query is for a certificate of `issuer`. */
export function matchesIssuer(
  { crypto }: Pick<Env, 'crypto'>,
  { hash, nameHash, keyHash }: StatusQuery,
  issuer: Certificate,
): boolean {
  return (
    equalConstantTime(crypto.digest(hash, issuer.keyBits), keyHash) &&
    equalConstantTime(crypto.digest(hash, issuer.subject), nameHash)
  );
}

export function statusResponse(outcome: keyof typeof OUTCOMES, content: Bytes = EMPTY): Bytes {
  return sequence(element(ENUMERATED, Uint8Array.of(OUTCOMES[outcome])), content);
}

function writeStatus(status: Status): Bytes {
  return typeof status === 'number'
    ? element(context(1), writeGeneralizedTime(status))
    : element(status === 'good' ? 0x80 : 0x82);
}

/** Builds a signed OCSP response. `statuses` has one for each query. A lifetime of 0 omits nextUpdate. */
export async function signStatuses(
  signer: Signer,
  request: StatusRequest,
  statuses: readonly Status[],
  now: number,
  lifetimeMs: number,
): Promise<Bytes> {
  const next = lifetimeMs > 0 ? element(context(0), writeGeneralizedTime(now + lifetimeMs)) : EMPTY;
  const responses = request.questions.map(({ der }, at) =>
    sequence(der, writeStatus(statuses[at] ?? 'unknown'), writeGeneralizedTime(now), next),
  );
  const echo = request.nonce ? element(context(1), writeExtensions([[NONCE, request.nonce]])) : EMPTY;
  const body = sequence(
    element(context(1), signer.certificate.subject),
    writeGeneralizedTime(now),
    sequence(...responses),
    echo,
  );
  const basic = element(OCTET_STRING, sequence(...(await signedParts(signer, body))));
  return statusResponse('successful', element(context(0), sequence(writeObjectId(BASIC_RESPONSE), basic)));
}
