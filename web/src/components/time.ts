/** Formats times and amounts for display. Pure. */
import { utc, utcOf } from '@holdfast/api/time';

/** `125` → `2 min 5 s`; fractions of a second below ten seconds. */
export function durationText(seconds: number): string {
  if (seconds < 0) return '0 s';
  if (seconds < 10) return `${Math.round(seconds * 10) / 10} s`;
  const whole = Math.round(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3_600) return pair(whole, 60, 'min', 1, 's');
  if (whole < 86_400) return pair(whole, 3_600, 'h', 60, 'min');
  return pair(whole, 86_400, 'd', 3_600, 'h');
}

function pair(amount: number, big: number, bigName: string, small: number, smallName: string): string {
  const rest = Math.floor((amount % big) / small);
  const first = `${Math.floor(amount / big)} ${bigName}`;
  return rest === 0 ? first : `${first} ${rest} ${smallName}`;
}

/** How long ago an RFC 3339 time was; the clocks of both sides may differ a little, so never negative. */
export function agoText(time: string, now: number): string {
  const then = Date.parse(time);
  return Number.isNaN(then) ? time : `${durationText(Math.max(0, Math.round((now - then) / 1000)))} ago`;
}

/** As `utcText`, without the date when that is today's: `03:12:08 UTC`. */
export function clockText(time: string | number, now: number = Date.now()): string {
  return typeof time === 'number' ? utc(time, now) : utcOf(time, now);
}

export function numberText(value: number | undefined): string {
  return value === undefined ? '' : value.toLocaleString('en-US');
}

/** `1 record`, `1,200 records`. */
export function countedText(count: number, one: string, many = `${one}s`): string {
  return `${numberText(count)} ${count === 1 ? one : many}`;
}

export function bytesText(bytes: number): string {
  const units = ['B', 'KB', 'MB', 'GB', 'TB'];
  const step = Math.min(units.length - 1, bytes <= 0 ? 0 : Math.floor(Math.log10(bytes) / 3));
  const amount = bytes / 1000 ** step;
  return `${step === 0 ? amount : amount.toFixed(1)} ${units[step]}`;
}

/** `a`, `a and b`, `a, b and c`. */
export function listText(names: readonly string[]): string {
  if (names.length < 2) return names.join('');
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** `2026-03-01 03:12:08 UTC`, as the server and the CLI write every instant. Any other text is returned unchanged. */
export function utcText(time: string): string {
  return utcOf(time);
}

export function msText(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : durationText(ms / 1000);
}

const UNIT_SECONDS: Readonly<Record<string, number>> = { '': 1, s: 1, m: 60, h: 3_600, d: 86_400 };

/** Parses a duration of the API into seconds. It is a number of seconds, or a text such as `72h0m0s`. */
export function secondsOf(duration: string): number | undefined {
  if (!/^(?:\d+|(?:\d+(?:\.\d+)?[smhd])+)$/.test(duration)) return undefined;
  const parts = [...duration.matchAll(/([\d.]+)(\D?)/g)];
  return parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_SECONDS[unit] ?? 0), 0);
}
