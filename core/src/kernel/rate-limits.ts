/**
 * Keeps clients to the rate limits of sys/quotas, before anything else is done for a request. Counts live in memory, for
 * each client address: a restart or a promotion begins them anew.
 */
import type { Clock } from '../base/env.ts';
import type { Request } from '../logical/request.ts';
import type { Quota, QuotaRules } from '../mounts/quotas.ts';
import type { HttpAnswer } from './answer.ts';
import type { Core } from './core.ts';
import { jsonBody } from './respond.ts';

/** Addresses that are counted for one limit; beyond, the one whose interval began first is forgotten. */
const ADDRESSES_MAX = 100_000;

type Count = { readonly begun: number; readonly used: number; readonly blockedUntil: number };
type Counts = Map<string, Count>;
type Limit = { readonly quota: Quota; readonly counts: Counts };

/** What a limit says to one request. */
export type Verdict = {
  readonly quota: string;
  readonly allowed: boolean;
  readonly isAudited: boolean;
  readonly headers: Readonly<Record<string, string>>;
};

export interface RateLimits {
  /** Counts of limits that stay as they are go on. Undefined while this node serves nobody. */
  follow(rules: QuotaRules | undefined): void;
  /** Whether a limit holds for `path`. It counts nothing. */
  covers(path: string): boolean;
  /** Counts a request. Undefined when no limit holds for it. */
  take(request: Pick<Request, 'path' | 'remoteAddress'>): Verdict | undefined;
}

/** The most exact path first: one path, then begins and mounts by their length, then the limit for all. */
function rank({ path }: Quota): number {
  if (path.endsWith('*')) return path.length - 0.5;
  return path === '' || path.endsWith('/') ? path.length : Number.POSITIVE_INFINITY;
}

/** Whether `pattern`, the path of a limit, is about `path`, which has no slash at its end. */
function covers(pattern: string, path: string): boolean {
  if (pattern === '' || pattern.endsWith('/')) return `${path}/`.startsWith(pattern);
  return pattern.endsWith('*') ? `${path}/`.startsWith(pattern.slice(0, -1)) : path === pattern;
}

const seconds = (ms: number) => String(Math.trunc(Math.max(0, ms) / 1000));

export function createRateLimits(clock: Pick<Clock, 'monotonic'>): RateLimits {
  let config: QuotaRules['config'] | undefined;
  let limits: readonly Limit[] = [];

  function count({ quota, counts }: Limit, address: string): Omit<Verdict, 'isAudited'> {
    const now = clock.monotonic();
    const max = Math.max(1, Math.round(quota.rate));
    const known = counts.get(address);
    if (known !== undefined && known.blockedUntil > now) {
      return {
        quota: quota.name,
        allowed: false,
        headers: { 'retry-after': seconds(known.blockedUntil - now) },
      };
    }
    const goesOn = known !== undefined && known.blockedUntil === 0 && now - known.begun < quota.intervalMs;
    const { begun, used } = goesOn ? known : { begun: now, used: 0 };
    const allowed = used < max;
    const blockedUntil = allowed || quota.blockMs === 0 ? 0 : now + quota.blockMs;
    // Those whose interval began last stand last.
    if (!goesOn) counts.delete(address);
    counts.set(address, { begun, used: allowed ? used + 1 : used, blockedUntil });
    const [oldest] = counts.keys();
    if (counts.size > ADDRESSES_MAX && oldest !== undefined) counts.delete(oldest);
    const reset = begun + quota.intervalMs - now;
    const headers = {
      'x-ratelimit-limit': String(max),
      'x-ratelimit-remaining': String(allowed ? max - used - 1 : 0),
      'x-ratelimit-reset': seconds(reset),
      ...(!allowed && { 'retry-after': seconds(blockedUntil === 0 ? reset : quota.blockMs) }),
    };
    return { quota: quota.name, allowed, headers };
  }

  function limitFor(path: string): Limit | undefined {
    if (config === undefined || limits.length === 0) return undefined;
    const asked = path.replace(/\/$/, '');
    const exempts = (begin: string) => asked.startsWith(begin);
    if (config.exemptPaths.some(exempts) || config.absoluteExemptPaths?.some(exempts)) return undefined;
    return limits.find(({ quota }) => covers(quota.path, asked));
  }

  return {
    follow(rules) {
      const before = new Map(limits.map(({ quota, counts }) => [JSON.stringify(quota), counts]));
      config = rules?.config;
      limits = (rules?.quotas ?? [])
        .map((quota) => ({ quota, counts: before.get(JSON.stringify(quota)) ?? new Map() }))
        .sort((a, b) => Number(rank(a.quota) < rank(b.quota)) - Number(rank(a.quota) > rank(b.quota)));
    },
    covers: (path) => limitFor(path) !== undefined,
    take({ path, remoteAddress }) {
      const limit = limitFor(path);
      if (config === undefined || limit === undefined) return undefined;
      const { headers, ...verdict } = count(limit, remoteAddress);
      return { ...verdict, isAudited: config.isAudited, headers: config.hasHeaders ? headers : {} };
    },
  };
}

/** `handle` for those requests that the limits let through. */
export function limitRates(
  core: Pick<Core, 'env' | 'audit'>,
  limits: RateLimits,
  handle: (request: Request) => Promise<HttpAnswer>,
): (request: Request) => Promise<HttpAnswer> {
  return async (request) => {
    const counted = request.handedOver?.rateHeaders;
    if (counted !== undefined) return withHeaders(await handle(request), counted);
    const verdict = limits.take(request);
    if (verdict === undefined) return handle(request);
    if (!verdict.allowed) return refuseOverLimit(core, request, verdict);
    return withHeaders(await handle(request), verdict.headers);
  };
}

export function withHeaders(answer: HttpAnswer, headers: Verdict['headers']): HttpAnswer {
  return { ...answer, headers: { ...answer.headers, ...headers } };
}

export async function refuseOverLimit(
  { env, audit }: Pick<Core, 'env' | 'audit'>,
  request: Request,
  { quota, isAudited, headers }: Verdict,
): Promise<HttpAnswer> {
  env.metrics.increment('vault.quota.rate_limit.violation', 1, { name: quota });
  const errors = [`request path ${JSON.stringify(request.path)}: rate limit quota exceeded`];
  if (isAudited) {
    const record = { request, caller: undefined, mount: undefined };
    try {
      await audit.request(record);
      await audit.response({ ...record, errors, status: 429 });
    } catch (failure) {
      env.log.write('warn', 'no audit device logged a rate-limited request', {
        reason: String(failure),
      });
    }
  }
  return {
    status: 429,
    headers: { 'content-type': 'application/json', ...headers },
    body: jsonBody({ errors }),
  };
}
