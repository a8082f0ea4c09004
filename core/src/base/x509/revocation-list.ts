/**
 * Parses certificate revocation lists (RFC 5280, section 5). Signatures are not checked here.
 *
 * CAs publish lists of several hundred thousand certificates. Their serial numbers are hashed into groups, so that a lookup reads
 * only one group.
 */
import { type Bytes, concat, EMPTY } from '../bytes.ts';
import { type Element, INTEGER, SEQUENCE } from '../der.ts';
import type { Pace } from '../pace.ts';
import { isTime, Malformed, sequenceOf, time } from './values.ts';

/** Serial numbers by group, as concatenated DER INTEGERs. No group is empty. */
export type Serials = ReadonlyMap<string, Bytes>;

export type RevocationList = {
  /** When the next CRL is due, ms since 1970; undefined if this one does not say. */
  readonly nextUpdate: number | undefined;
  readonly serials: Serials;
};

/** Parses a CRL. Returns undefined if it is malformed. */
export async function readRevocationList(der: Bytes, pace: Pace): Promise<RevocationList | undefined> {
  try {
    const [body] = sequenceOf(der);
    const parts = sequenceOf(body?.whole);
    // Version 1 lists omit the version.
    const [, , thisUpdate, ...rest] = parts[0]?.tag === INTEGER ? parts.slice(1) : parts;
    time(thisUpdate);
    const [next, revoked] = isTime(rest[0]) ? rest : [undefined, ...rest];
    return {
      nextUpdate: next && time(next),
      serials: revoked?.tag === SEQUENCE ? await serialsIn(revoked, pace) : new Map(),
    };
  } catch (failure) {
    if (failure instanceof Malformed) return undefined;
    throw failure;
  }
}

/** Merges the serial numbers of several CRLs. The result expires with the first of them. */
export async function mergeCrls(lists: readonly RevocationList[], pace: Pace): Promise<RevocationList> {
  const serials = new Map<string, Bytes>();
  let nextUpdate: number | undefined;
  for (const list of lists) {
    for (const [group, bytes] of list.serials) {
      serials.set(group, concat(serials.get(group) ?? EMPTY, bytes));
      await pace();
    }
    nextUpdate = Math.min(nextUpdate ?? Number.POSITIVE_INFINITY, list.nextUpdate ?? 0);
  }
  return { nextUpdate: nextUpdate || undefined, serials };
}

/** The entries that are read between two checks of the time slice. */
const STEP_ENTRIES = 256;

/** Groups the serial numbers without allocating an object for each: one pass measures the groups, and a second fills them. */
async function serialsIn({ content }: Element, pace: Pace): Promise<Serials> {
  const lengths = new Uint32Array(GROUPS);
  await eachEntry(content, pace, (from, to) => {
    const group = groupAt(content, from + 2, to);
    lengths[group] = (lengths[group] ?? 0) + to - from;
  });
  const groups = Array.from(lengths, (length) => new Uint8Array(length));
  await eachEntry(content, pace, (from, to) => {
    const group = groupAt(content, from + 2, to);
    const bytes = groups[group] as Bytes;
    const left = lengths[group] as number;
    const begin = bytes.length - left;
    for (let byte = from; byte < to; byte++) bytes[begin + byte - from] = content[byte] as number;
    lengths[group] = left - (to - from);
  });
  return new Map(
    groups.flatMap((bytes, group) => (bytes.length === 0 ? [] : [[nameOf(group), bytes] as const])),
  );
}

/** Calls `visit` with the byte range of each entry's serial number, including tag and length. Throws Malformed. */
async function eachEntry(
  content: Bytes,
  pace: Pace,
  visit: (from: number, to: number) => void,
): Promise<void> {
  for (let at = 0, count = 1; at < content.length; count++) {
    const first = content[at + 1] ?? 0;
    const digits = first < 0x80 ? 0 : first & 0x7f;
    let size = digits === 0 ? first : 0;
    for (let digit = 0; digit < digits; digit++) size = size * 256 + (content[at + 2 + digit] ?? 0);
    const entry = at + 2 + digits;
    const serial = 2 + (content[entry + 1] ?? 0);
    const isEntry = content[at] === SEQUENCE && first !== 0x80 && entry + size <= content.length;
    if (!isEntry || content[entry] !== INTEGER || serial > Math.min(size, SERIAL_BYTES_MAX)) {
      throw new Malformed('no revoked certificate');
    }
    visit(entry, entry + serial);
    at = entry + size;
    if (count % STEP_ENTRIES === 0) await pace();
  }
}

/** The longest serial number, with tag and length. RFC 5280 allows 22 bytes. */
const SERIAL_BYTES_MAX = 0x7f;

const GROUPS = 256;
/** The trailing bytes that choose the group. They distinguish most serial numbers, whether sequential or random. */
const GROUPED_BYTES = 8;

/** The group of the serial number between `from` and `to`. Redundant leading bytes do not change it. */
function groupAt(bytes: Bytes, from: number, to: number): number {
  const sign = (bytes[from] ?? 0) < 0x80 ? 0 : 0xff;
  let group = 0;
  for (let at = to - GROUPED_BYTES; at < to; at++) group ^= at < from ? sign : (bytes[at] as number);
  return group;
}

function nameOf(group: number): string {
  return group.toString(16).padStart(2, '0');
}

/** The group in which a serial number is found. */
export function groupOf(serial: bigint): string {
  const bytes = new Uint8Array(GROUPED_BYTES);
  new DataView(bytes.buffer).setBigUint64(0, BigInt.asUintN(8 * GROUPED_BYTES, serial));
  return nameOf(groupAt(bytes, 0, GROUPED_BYTES));
}

/** The contents of the serial numbers in a group. */
export function* eachSerial(serials: Bytes): Generator<Bytes> {
  for (let at = 0; at < serials.length;) {
    const end = at + 2 + (serials[at + 1] ?? 0);
    yield serials.subarray(at + 2, end);
    at = end;
  }
}
