/** Challenge validation: http-01 and dns-01 (RFC 8555, section 8), and tls-alpn-01 (RFC 8737). */

import { type Bytes, equalConstantTime, toBase64Url, utf8 } from '../../../../base/bytes.ts';
import { element, OCTET_STRING } from '../../../../base/der.ts';
import type { Signal } from '../../../../base/env.ts';
import type { AcmeValidation, ClaimedHost } from '../../../../base/outside.ts';
import type { Refusal } from '../../../../base/refusal.ts';
import { ALTERNATIVE_NAMES, readCertificate } from '../../../../base/x509/certificate.ts';
import { sequenceOf } from '../../../../base/x509/values.ts';
import type { Message } from './message.ts';
import { problem } from './problem.ts';
import type { Authorization, ChallengeType, Identifier } from './records.ts';

/** What a host must present. `token.thumbprint` is the key authorization, `digest` its SHA-256. */
type ExpectedResponse = ClaimedHost & {
  readonly token: string;
  readonly authorization: string;
  readonly digest: Bytes;
};

/** Validates one type of challenge. Returns what is wrong, or false. */
type Validator = (
  probe: AcmeValidation,
  expected: ExpectedResponse,
  signal: Signal,
) => Promise<string | false>;

const ACME_IDENTIFIER = '1.3.6.1.5.5.7.1.31';

const VALIDATORS: { readonly [type in ChallengeType]: Validator } = {
  async 'http-01'(probe, expected, signal) {
    const page = await probe.page(expected, `/.well-known/acme-challenge/${expected.token}`, signal);
    return page.trim() !== expected.authorization && 'the page is not the key authorization';
  },
  async 'dns-01'(probe, expected, signal) {
    const host = `_acme-challenge.${expected.host}`;
    const records = await probe.records({ ...expected, host }, signal);
    return (
      !records.includes(toBase64Url(expected.digest)) &&
      `none of the ${records.length} TXT records of ${host} matches`
    );
  },
  async 'tls-alpn-01'(probe, expected, signal) {
    const shown = readCertificate(await probe.certificate(expected, signal));
    const isNamed =
      shown?.alternativeNames.dnsNames[0]?.toLowerCase() === expected.host &&
      sequenceOf(shown.extensions.get(ALTERNATIVE_NAMES)?.value).length === 1;
    if (!isNamed) return 'the certificate must have this name and no other';
    const proof = shown.extensions.get(ACME_IDENTIFIER);
    return (
      !(proof?.critical && equalConstantTime(proof.value, element(OCTET_STRING, expected.digest))) &&
      'the certificate lacks the critical acmeIdentifier of this challenge'
    );
  },
};

export function challengesFor({ type, value }: Identifier): readonly ChallengeType[] {
  if (type === 'ip') return ['http-01'];
  return value.startsWith('*.') ? ['dns-01'] : ['http-01', 'dns-01', 'tls-alpn-01'];
}

export function hostIn({ value }: Identifier): string {
  return value.replace(/^\*\./, '');
}

/** Whether a directory's URL is on loopback. Such a directory serves the clients of one machine, whose hosts are there too. */
export function isOnLoopback(url: string): boolean {
  return /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?\//i.test(url);
}

/** Validates a challenge. Returns the problem, or undefined on success. */
export async function validationProblem(
  { external, directory, key }: Message,
  { identifier, token }: Authorization,
  type: ChallengeType,
): Promise<Refusal | undefined> {
  const { validation } = external.outside;
  if (validation === undefined)
    return problem('connection', 'outbound connections are disabled on this server');
  const authorization = `${token}.${key.thumbprint}`;
  const expected = {
    host: hostIn(identifier),
    resolver: directory.config.dns_resolver,
    permitted: directory.config.challenge_permitted_ip_ranges,
    excluded: directory.config.challenge_excluded_ip_ranges,
    allowsLoopback: isOnLoopback(directory.url),
    token,
    authorization,
    digest: external.env.crypto.sha256(utf8(authorization)),
  };
  const subject = `${type} for ${identifier.value}`;
  return VALIDATORS[type](validation, expected, external.signal).then(
    (wrong) => (wrong ? problem('incorrectResponse', `${subject}: ${wrong}`) : undefined),
    (failure: Error) => problem(type === 'dns-01' ? 'dns' : 'connection', `${subject}: ${failure.message}`),
  );
}
