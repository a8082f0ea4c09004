/** Times and durations in the forms Vault's clients read and write. */

import { DURATION_MS_MAX } from './limits.ts';

/** Formats a time as RFC 3339 in UTC without trailing zeros in the fraction, as Go prints time.Time in JSON. */
export function rfc3339(ms: number): string {
  const date = new Date(ms);
  const year = date.getUTCFullYear();
  // `toISOString` takes five times as long, and a request formats four times.
  if (!(year >= 1000 && year <= 9999)) return date.toISOString().replace(/\.?0*Z$/, 'Z');
  const day = `${year}-${twoDigits(date.getUTCMonth() + 1)}-${twoDigits(date.getUTCDate())}`;
  const minute = `${twoDigits(date.getUTCHours())}:${twoDigits(date.getUTCMinutes())}`;
  return `${day}T${minute}:${twoDigits(date.getUTCSeconds())}${fraction(date.getUTCMilliseconds())}Z`;
}

function twoDigits(number: number): string {
  return number < 10 ? `0${number}` : `${number}`;
}

function fraction(ms: number): string {
  if (ms % 100 === 0) return ms === 0 ? '' : `.${ms / 100}`;
  return `.${twoDigits(Math.floor(ms / 10))}${ms % 10 || ''}`;
}

/**
 * Converts a duration to whole seconds, truncated towards zero as in Go. A positive one is at least 1, because 0 means "never" or
 * "no limit".
 */
export function seconds(ms: number): number {
  return ms > 0 && ms < 1000 ? 1 : Math.trunc(ms / 1000);
}

/** Like `seconds`, but rounds to the nearest second, as Vault does with a remaining time. */
export function secondsLeft(ms: number): number {
  return ms > 0 && ms < 1000 ? 1 : Math.round(ms / 1000);
}

/** Returns the lower of two limits, where 0 means "no limit". */
export function lowerLimit(a: number, b: number): number {
  return a === 0 || b === 0 ? a || b : Math.min(a, b);
}

/** Go's zero time, which means "never". */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

/** The maximum length of a duration string. It could have any number of parts, and parsing a million would be slow. */
const DURATION_CHARACTERS_MAX = 256;

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/**
 * Parses a duration to milliseconds as Vault does: whole seconds as a number or string, or Go's form (`1h30m`, `-5s`, `1.5h`)
 * with `d` for days. Returns undefined if it is invalid or not finite.
 */
export function parseDuration(value: unknown): number | undefined {
  if (typeof value === 'number') return bounded(value * 1000);
  if (typeof value !== 'string' || value.length > DURATION_CHARACTERS_MAX) return undefined;
  const trimmed = value.trim();
  if (trimmed === '') return 0;
  if (/^[+-]?\d+$/.test(trimmed)) return bounded(Number(trimmed) * 1000);
  const sign = trimmed.startsWith('-') ? -1 : 1;
  const body = trimmed.replace(/^[+-]/, '');
  const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h|d)/y;
  let total = 0;
  let at = 0;
  while (at < body.length) {
    part.lastIndex = at;
    const found = part.exec(body);
    if (found === null) return undefined;
    total += Number(found[1]) * (UNIT_MS[found[2] as string] as number);
    at = part.lastIndex;
  }
  return body === '' ? undefined : bounded(sign * total);
}

/** `ms`, or undefined when Go's duration could not hold it. */
function bounded(ms: number): number | undefined {
  return Math.abs(ms) <= DURATION_MS_MAX ? ms : undefined;
}

/** A duration as Go's `Duration.String` prints it: "3h25m19s", "1h0m0s", "1.5s", "0s". */
export function goDuration(ms: number): string {
  const whole = Math.round(Math.abs(ms));
  const sign = ms < 0 ? '-' : '';
  if (whole === 0) return '0s';
  if (whole < 1000) return `${sign}${whole}ms`;
  const hours = Math.floor(whole / 3_600_000);
  const minutes = Math.floor(whole / 60_000) % 60;
  const seconds = (whole % 60_000) / 1000;
  if (hours > 0) return `${sign}${hours}h${minutes}m${seconds}s`;
  return minutes > 0 ? `${sign}${minutes}m${seconds}s` : `${sign}${seconds}s`;
}
