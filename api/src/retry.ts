/** When a failed call to another service is repeated, and after how long. For the server and the command line alike. */

/** Whether an HTTP status is worth a retry: a timeout, throttling, or a server error other than "not implemented". */
export function isTransientStatus(status: number): boolean {
  return status === 408 || status === 429 || (status >= 500 && status !== 501);
}

/** Exponential backoff: the pause doubles with each retry, which counts from 0. */
export function backoffMs(retry: number, firstMs: number, msMax: number = Number.POSITIVE_INFINITY): number {
  return Math.min(firstMs * 2 ** retry, msMax);
}

/** Adds up to 50% of jitter, so that clients that failed together do not retry together. `random` is from 0 to 1. */
export function jittered(ms: number, random: number): number {
  return Math.round(ms * (1 + random / 2));
}

/** The pause that a Retry-After header asks for, in seconds or as a date. `now` is ms since 1970. */
export function retryAfterMs(header: string | undefined, now: number): number | undefined {
  const text = header?.trim() ?? '';
  const ms = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) * 1000 : Date.parse(text) - now;
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}
