/**
 * Queries a certificate's OCSP responders for its revocation status.
 *
 * An unresponsive responder is retried for a bounded time. Where logins may proceed without a status, a responder that failed
 * recently gets one short attempt, so that it does not delay them. An unusable response affects only one certificate.
 * `ocsp_fail_open` covers only a missing response: a "revoked" is never ignored, even if it was returned earlier, or is doubtful:
 * in a response that failed validation.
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
import { fetchOnce } from '../jose/fetch.ts';
import { type LoginCache, OTHERS_MAX, remember } from './memory.ts';
import { type OcspRules, unwrapped } from './role.ts';

/** The time limit for all attempts at one responder, ms. */
const RESPONDER_MS_MAX = 10_000;
/** The timeout for one response, ms. */
const RESPONSE_MS_MAX = 5000;
/** The pause between the first two attempts, ms. It doubles after each. */
const PAUSE_MS = 100;
/** The longest time for which a status is cached, ms. */
const STATUS_CACHE_MS_MAX = 24 * 60 * 60_000;
const FAILURE_MS = 60_000;
/** Revoked certificates that a mount remembers: some 1 MB. */
const REVOKED_MAX = 10_000;
/** The timeout for a responder that has failed within FAILURE_MS, ms. */
const PROBE_MS_MAX = 1000;

type Subject = { readonly certificate: Certificate; readonly issuer: Certificate };

/** The result of a query. A string or an Outage says why there is no status. */
type QueryResult = RevocationStatus | DoubtfulStatus | Outage | string;

function keyOf(env: Pick<Env, 'crypto'>, subject: Subject): string {
  return toHex(env.crypto.sha256(concat(...Object.values(certificateId(env, subject)))));
}

/** Returns the certificate's cached status, without querying a responder. */
function cachedStatus(
  env: Env,
  key: string,
  { ageMsMax }: OcspRules,
  { verdicts }: LoginCache,
): RevocationStatus | undefined {
  const now = env.clock.now();
  const found = verdicts.get(key);
  if (
    found === undefined ||
    (found.nextUpdate ?? 0) < now ||
    Math.abs(now - found.askedAt) > STATUS_CACHE_MS_MAX
  )
    return undefined;
  return ageMsMax > 0 && now - found.thisUpdate > ageMsMax ? undefined : found;
}

/**
 * Whether a responder reports the certificate as revoked. Throws Fault for a doubtful response, and if there is none and the role
 * requires one.
 */
export async function isRevoked(
  external: ExternalContext,
  [certificate, issuer]: Chain,
  rules: OcspRules,
  memory: LoginCache,
  cacheSize: number,
): Promise<boolean> {
  if (certificate === undefined) return false;
  const servers = rules.servers?.length ? rules.servers : certificate.ocspServers;
  if (issuer === undefined) {
    const reason = 'OCSP needs the issuer of the certificate: add it to ocsp_ca_certificates of the role';
    return servers.length > 0 && withoutStatus(external.env, certificate, rules, reason);
  }
  const subject = { certificate, issuer };
  const id = keyOf(external.env, subject);
  // One responder's "good" is not valid for the responders of another role.
  const key = [id, rules.askAll, ...servers].join(' ');
  const known = cachedStatus(external.env, key, rules, memory);
  if (known?.status === 'revoked') return true;
  if (known !== undefined && !memory.revoked.has(id)) return false;
  const results = await queryResponders(servers, rules, (url) =>
    queryResponder(external, url, subject, rules, memory),
  );
  const final = results.filter(isFinal);
  const result = final.find(({ status }) => status !== 'good') ?? final[0];
  if (result === undefined) {
    const reason =
      results.find((one) => one instanceof Outage) ??
      results.find((one) => typeof one === 'string') ??
      'no OCSP responder is known';
    return (
      (rules.failOpen && memory.revoked.has(id)) || withoutStatus(external.env, certificate, rules, reason)
    );
  }
  if (result.status === 'doubtful') throw new Fault(result.reason);
  if (result.status === 'good') memory.revoked.delete(id);
  else remember(memory.revoked, id, true, REVOKED_MAX);
  if (result.nextUpdate === undefined) memory.verdicts.delete(key);
  else remember(memory.verdicts, key, { ...result, askedAt: external.env.clock.now() }, cacheSize);
  return result.status === 'revoked';
}

/** Handles a certificate whose status is unknown: throws, or with `ocsp_fail_open` logs a warning and returns false (not revoked). */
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

async function queryResponders(
  servers: readonly string[],
  { askAll }: OcspRules,
  query: (url: string) => Promise<QueryResult>,
): Promise<readonly QueryResult[]> {
  if (askAll) return Promise.all(servers.map(query));
  const results: QueryResult[] = [];
  for (const url of servers) {
    results.push(await query(url));
    if (isFinal(results.at(-1))) break;
  }
  return results;
}

/** Whether a result settles the status. "unknown" does not. */
function isFinal(result: QueryResult | undefined): result is RevocationStatus | DoubtfulStatus {
  return typeof result === 'object' && !(result instanceof Outage) && result.status !== 'unknown';
}

async function queryResponder(
  external: ExternalContext,
  url: string,
  subject: Subject,
  rules: OcspRules,
  { failures }: LoginCache,
): Promise<QueryResult> {
  const { clock, timers } = external.env;
  const began = clock.monotonic();
  const isProbe = rules.failOpen && began - (failures.get(url) ?? Number.NEGATIVE_INFINITY) < FAILURE_MS;
  for (let attempt = 0; ; attempt++) {
    const result = await queryOnce(external, url, subject, rules, isProbe ? PROBE_MS_MAX : RESPONSE_MS_MAX);
    if (!(result instanceof Outage)) failures.delete(url);
    if (isFinal(result)) return result;
    const pause = retryDelayMs(external, attempt, PAUSE_MS);
    if (isProbe || attempt >= rules.retriesMax || clock.monotonic() + pause - began > RESPONDER_MS_MAX) {
      if (result instanceof Outage && !isProbe) remember(failures, url, clock.monotonic(), OTHERS_MAX);
      return typeof result === 'string' || result instanceof Outage
        ? result
        : `${redactedUrl(url)} does not know the certificate`;
    }
    await timers.sleep(pause, external.signal);
  }
}

/** Queries a responder by GET, which caches support, and if that fails by POST, which every responder supports. */
async function queryOnce(
  external: ExternalContext,
  url: string,
  subject: Subject,
  { authorities, ageMsMax }: OcspRules,
  ms: number,
): Promise<QueryResult> {
  const request = await external.env.libraries.encodeOcspRequest(certificateId(external.env, subject));
  const accept = 'application/ocsp-response';
  const caPem = certificatesPem(unwrapped(authorities));
  const requests = [
    {
      method: 'GET',
      url: `${url.replace(/\/$/, '')}/${encodeURIComponent(toBase64(request))}`,
      headers: { accept },
    },
    { method: 'POST', url, headers: { accept, 'content-type': 'application/ocsp-request' }, bytes: request },
  ] as const;
  let last: QueryResult = '';
  for (const variant of requests) {
    try {
      const { status, body } = await fetchOnce(external, { ...variant, caPem }, ms);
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
      // POST would not help with an unreachable server.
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
