/** Address ranges (RFC 4632, RFC 4291), for tokens that are bound to client addresses. */

import { partitionPoint } from './binary-search.ts';
import type { StepMeter } from './step-meter.ts';

/** Parses an address into its value and width; undefined if it is invalid. An IPv4-mapped address (::ffff:a.b.c.d) counts as IPv4. */
function parseAddress(text: string): { readonly value: bigint; readonly bits: 32 | 128 } | undefined {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(text);
  const v4 = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(mapped?.[1] ?? text);
  if (v4 !== null) {
    let value = 0n;
    for (const part of v4.slice(1)) {
      if (Number(part) > 255) return undefined;
      value = value * 256n + BigInt(part);
    }
    return { value, bits: 32 };
  }
  const halves = text.split('%', 1)[0]?.split('::', 3) ?? [];
  if (halves.length > 2) return undefined;
  const groups = halves.map((half) => (half === '' ? [] : half.split(':', 9)));
  const written = groups.flat();
  if (written.some((group) => !/^[0-9a-f]{1,4}$/i.test(group))) return undefined;
  if (halves.length === 2 ? written.length > 7 : written.length !== 8) return undefined;
  const zeros = new Array<string>(8 - written.length).fill('0');
  const all = [...(groups[0] ?? []), ...zeros, ...(groups[1] ?? [])];
  return { value: all.reduce((sum, group) => sum * 65536n + BigInt(`0x${group}`), 0n), bits: 128 };
}

function parseRange(
  cidr: string,
): { readonly value: bigint; readonly bits: 32 | 128; readonly length: number } | undefined {
  const [address = '', length, ...more] = cidr.split('/', 3);
  const parsed = parseAddress(address);
  if (parsed === undefined || more.length > 0) return undefined;
  if (length === undefined) return { ...parsed, length: parsed.bits };
  const number = /^\d{1,3}$/.test(length) ? Number(length) : Number.NaN;
  return number <= parsed.bits ? { ...parsed, length: number } : undefined;
}

const PORT_MAX = 65_535;

/**
 * Strips the port from `10.0.0.1:8200` or `[::1]:8200`; Vault accepts a port and never compares it. Other input is returned
 * unchanged.
 */
function withoutPort(range: string): string {
  const [, v4, v6, port] = /^(?:([\d.]+)|\[([\da-f:.]+)\]):(\d{1,5})$/i.exec(range) ?? [];
  return Number(port) <= PORT_MAX ? (v4 ?? v6 ?? range) : range;
}

/** What counts as one caller: an IPv4 address, or the /64 of an IPv6 address, since one host may use all of that. */
export function callerNetwork(address: string): string {
  const parsed = address.includes(':') ? parseAddress(address) : undefined;
  if (parsed?.bits !== 128) return address;
  return `${[112n, 96n, 80n, 64n].map((shift) => ((parsed.value >> shift) & 0xffffn).toString(16)).join(':')}::`;
}

/** The 4 or 16 bytes of an address; undefined if it is invalid. */
export function addressBytes(text: string): Uint8Array | undefined {
  const parsed = text.includes('%') ? undefined : parseAddress(text);
  if (parsed === undefined) return undefined;
  const { value, bits } = parsed;
  return Uint8Array.from({ length: bits / 8 }, (_, at) =>
    Number((value >> BigInt(bits - 8 * at - 8)) & 0xffn),
  );
}

/** Whether `cidr` is a range (`10.0.0.0/8`, `::1`). */
export function isCidr(cidr: string): boolean {
  return parseRange(cidr) !== undefined;
}

/** Whether a token can be bound to `range`: a range, or an address with a port. Vault resolves host names; here they are invalid. */
export function isTokenRange(range: string): boolean {
  return isCidr(withoutPort(range));
}

/** `range` as Vault shows it: a single address without its length. */
export function shortRange(range: string): string {
  const parsed = parseRange(range);
  return parsed !== undefined && parsed.length === parsed.bits ? (range.split('/', 1)[0] as string) : range;
}

/** `range` without host bits: `10.1.2.3/8` is `10.0.0.0/8`. An invalid range is returned unchanged. */
export function networkOf(range: string): string {
  const parsed = parseRange(range);
  if (parsed === undefined) return range;
  const { value, bits, length } = parsed;
  const hostBits = BigInt(bits - length);
  const network = (value >> hostBits) << hostBits;
  const [width, radix, separator] = bits === 32 ? [8, 10, '.'] : [16, 16, ':'];
  const groups = Array.from({ length: bits / width }, (_, at) =>
    BigInt.asUintN(width, network >> BigInt(bits - width * (at + 1))).toString(radix),
  );
  return `${groups.join(separator)}/${length}`;
}

/** Steps of evaluation for parsing one range. */
export const RANGE_STEPS = 40;

/** Returns whether all of a range, or an address, lies in one of `ranges`. An invalid range never matches. */
export function withinAny(ranges: readonly string[]): (range: string) => boolean {
  const sorted = ranges
    .flatMap((range) => boundsOf(withoutPort(range)) ?? [])
    .sort((a, b) => Number(a.first - b.first || b.last - a.last));
  // Two ranges are either disjoint or nested, so only the outermost ones count.
  const outer: typeof sorted = [];
  for (const range of sorted) if (range.last > (outer.at(-1)?.last ?? -1n)) outer.push(range);
  return (range) => {
    const inner = boundsOf(range);
    if (inner === undefined) return false;
    const after = partitionPoint(outer, ({ first }) => first <= inner.first);
    return inner.last <= (outer[after - 1]?.last ?? -1n);
  };
}

/** The first and last address of a range, on a line on which IPv6 follows IPv4. */
function boundsOf(range: string): { readonly first: bigint; readonly last: bigint } | undefined {
  const parsed = parseRange(range);
  if (parsed === undefined) return undefined;
  const hosts = (1n << BigInt(parsed.bits - parsed.length)) - 1n;
  const last = (parsed.value | hosts) + (parsed.bits === 128 ? 1n << 32n : 0n);
  return { first: last - hosts, last };
}

/** Whether `address` lies in one of `ranges`. An invalid address or range never matches. */
export function inRanges(address: string, ranges: readonly string[], spend?: StepMeter): boolean {
  const parsed = parseAddress(address);
  if (parsed === undefined) return false;
  return ranges.some((cidr) => {
    spend?.(RANGE_STEPS);
    const range = parseRange(withoutPort(cidr));
    if (range === undefined || range.bits !== parsed.bits) return false;
    const shift = BigInt(range.bits - range.length);
    return range.value >> shift === parsed.value >> shift;
  });
}
