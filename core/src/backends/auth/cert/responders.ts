/**
 * Asks the OCSP responders of a certificate whether it was revoked.
 *
 * A responder that says nothing is asked again for a bounded time. Where logins go on without an answer, one that said nothing
 * lately gets one short attempt, so that it does not hold them up. A useless answer concerns one certificate.
 * `ocsp_fail_open` covers only the lack of an answer: no "revoked" is passed over, whether it is doubtful or was said earlier.
 */
import { certificatesPem } from '@holdfast/api/pem';
import { isTransientStatus } from '@holdfast/api/retry';
import { type Bytes, concat, toBase64, toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { Outage, retryDelayMs } from '../../../base/outage.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { Chain } from '../../../base/x509/chain.ts';
import {
  certificateId,
  type DoubtfulStatus,
  type RevocationStatus,
  readOcspStatus,
} from '../../../base/x509/ocsp.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { answerOnce } from '../jose/answer.ts';
import { type LoginCache, OTHERS_MAX, remember } from './memory.ts';
import { type OcspRules, unwrapped } from './role.ts';

/** All attempts at one responder, ms. */
const RESPONDER_MS_MAX = 10_000;
/** Longest wait for one answer, ms. */
const ANSWER_MS_MAX = 5000;
/** Between the first two attempts, ms; twice as long after each. */
const PAUSE_MS = 100;
/** So long a verdict is remembered at most, ms. */
const VERDICT_MS_MAX = 24 * 60 * 60_000;
const FAILURE_MS = 60_000;
/** Revoked certificates that a mount remembers: some 1 MB. */
const REVOKED_MAX = 10_000;
/** For a responder that has failed within FAILURE_MS, ms. */
const PROBE_MS_MAX = 1000;

type Subject = { readonly certificate: Certificate; readonly issuer: Certificate };

/** A text or an Outage says why there is no status. */
type Answer = RevocationStatus | DoubtfulStatus | Outage | string;

function keyOf(env: Pick<Env, 'crypto'>, subject: Subject): string {
  return toHex(env.crypto.sha256(concat(...Object.values(certificateId(env, subject)))));
}

/** What a responder said lately of the certificate, without asking anybody. */
function knownVerdict(
  env: Env,
  key: string,
  { ageMsMax }: OcspRules,
  { verdicts }: LoginCache,
): RevocationStatus | undefined {
  const now = env.clock.now();
  const found = verdicts.get(key);
  if (found === undefined || (found.nextUpdate ?? 0) < now || Math.abs(now - found.askedAt) > VERDICT_MS_MAX)
    return undefined;
  return ageMsMax > 0 && now - found.thisUpdate > ageMsMax ? undefined : found;
}

/** Whether a responder says so. Throws Fault for a doubtful answer, and when there is none and the role wants one. */
export async function isRevoked(
  external: ExternalContext,
  [certificate, issuer]: Chain,
  rules: OcspRules,
  memory: LoginCache,
  verdictsMax: number,
): Promise<boolean> {
  if (certificate === undefined) return false;
  const servers = rules.servers?.length ? rules.servers : certificate.ocspServers;
  if (issuer === undefined) {
    const reason = 'OCSP needs the issuer of the certificate: add it to ocsp_ca_certificates of the role';
    return servers.length > 0 && withoutStatus(external.env, certificate, rules, reason);
  }
  const subject = { certificate, issuer };
  const id = keyOf(external.env, subject);
  // One responder's "good" does not stand for those of another role.
  const key = [id, rules.askAll, ...servers].join(' ');
  const known = knownVerdict(external.env, key, rules, memory);
  if (known?.status === 'revoked') return true;
  if (known !== undefined && !memory.revoked.has(id)) return false;
  const answers = await answersFrom(servers, rules, (url) =>
    answerFrom(external, url, subject, rules, memory),
  );
  const final = answers.filter(isFinal);
  const answer = final.find(({ status }) => status !== 'good') ?? final[0];
  if (answer === undefined) {
    const reason =
      answers.find((one) => one instanceof Outage) ??
      answers.find((one) => typeof one === 'string') ??
      'no OCSP responder is known';
    return (
      (rules.failOpen && memory.revoked.has(id)) || withoutStatus(external.env, certificate, rules, reason)
    );
  }
  if (answer.status === 'doubtful') throw new Fault(answer.reason);
  if (answer.status === 'good') memory.revoked.delete(id);
  else remember(memory.revoked, id, true, REVOKED_MAX);
  if (answer.nextUpdate === undefined) memory.verdicts.delete(key);
  else remember(memory.verdicts, key, { ...answer, askedAt: external.env.clock.now() }, verdictsMax);
  return answer.status === 'revoked';
}

function withoutStatus(
  { log }: Env,
  { serial }: Certificate,
  { failOpen }: OcspRules,
  reason: Outage | string,
): false {
  if (!failOpen) throw reason instanceof Outage ? reason : new Fault(reason);
  const facts = { serial: String(serial), reason: String(reason) };
  log
    .named('auth.cert')
    .write('warn', 'allowing a login with a certificate whose OCSP status is unknown', facts);
  return false;
}

async function answersFrom(
  servers: readonly string[],
  { askAll }: OcspRules,
  ask: (url: string) => Promise<Answer>,
): Promise<readonly Answer[]> {
  if (askAll) return Promise.all(servers.map(ask));
  const answers: Answer[] = [];
  for (const url of servers) {
    answers.push(await ask(url));
    if (isFinal(answers.at(-1))) break;
  }
  return answers;
}

/** "unknown" says nothing. */
function isFinal(answer: Answer | undefined): answer is RevocationStatus | DoubtfulStatus {
  return typeof answer === 'object' && !(answer instanceof Outage) && answer.status !== 'unknown';
}

async function answerFrom(
  external: ExternalContext,
  url: string,
  subject: Subject,
  rules: OcspRules,
  { failures }: LoginCache,
): Promise<Answer> {
  const { clock, timers } = external.env;
  const began = clock.monotonic();
  const isProbe = rules.failOpen && began - (failures.get(url) ?? Number.NEGATIVE_INFINITY) < FAILURE_MS;
  for (let attempt = 0; ; attempt++) {
    const answer = await askOnce(external, url, subject, rules, isProbe ? PROBE_MS_MAX : ANSWER_MS_MAX);
    if (!(answer instanceof Outage)) failures.delete(url);
    if (isFinal(answer)) return answer;
    const pause = retryDelayMs(external, attempt, PAUSE_MS);
    if (isProbe || attempt >= rules.retriesMax || clock.monotonic() + pause - began > RESPONDER_MS_MAX) {
      if (answer instanceof Outage && !isProbe) remember(failures, url, clock.monotonic(), OTHERS_MAX);
      return typeof answer === 'string' || answer instanceof Outage
        ? answer
        : `${redactedUrl(url)} does not know the certificate`;
    }
    await timers.sleep(pause, external.signal);
  }
}

/** By GET, which caches know, and when that gives nothing by POST, which every responder knows. */
async function askOnce(
  external: ExternalContext,
  url: string,
  subject: Subject,
  { authorities, ageMsMax }: OcspRules,
  ms: number,
): Promise<Answer> {
  const request = await external.env.libraries.encodeOcspRequest(certificateId(external.env, subject));
  const accept = 'application/ocsp-response';
  const caPem = certificatesPem(unwrapped(authorities));
  const ways = [
    {
      method: 'GET',
      url: `${url.replace(/\/$/, '')}/${encodeURIComponent(toBase64(request))}`,
      headers: { accept },
    },
    { method: 'POST', url, headers: { accept, 'content-type': 'application/ocsp-request' }, bytes: request },
  ] as const;
  let last: Answer = '';
  for (const way of ways) {
    try {
      const { status, body } = await answerOnce(external, { ...way, caPem }, ms);
      const now = external.env.clock.now();
      last = await readOcspStatus(external.env, body, subject, now);
      const mayBeRevoked = isFinal(last) && last.status !== 'good';
      if (status !== 200 && !mayBeRevoked) last = `status ${status} from ${redactedUrl(url)}`;
      if (typeof last === 'string' && (isTransientStatus(status) || asksForRetry(body)))
        last = new Outage(last);
      if (isFinal(last) && last.status === 'good' && ageMsMax > 0 && now - last.thisUpdate > ageMsMax) {
        last = 'the OCSP response is older than ocsp_this_update_max_age';
      }
    } catch (failure) {
      if (!(failure instanceof Fault)) throw failure;
      // A server that is not there has no other way in.
      return failure instanceof Outage ? failure : failure.message;
    }
    if (isFinal(last)) break;
  }
  return last;
}

/** An OCSPResponse with nothing but the status internalError or tryLater (RFC 6960 section 4.2.1). */
function asksForRetry(body: Bytes): boolean {
  return /^30030a010[23]$/.test(toHex(body.subarray(0, 6)));
}
