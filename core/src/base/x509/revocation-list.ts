/**
 * Certificate revocation lists (RFC 5280, section 5). Signatures are the business of those who hand one in.
 *
 * Authorities publish lists of several hundred thousand certificates. Their serial numbers are sorted into groups, so that
 * nobody has to read them all to find one.
 */
import { type Bytes, concat, EMPTY } from '../bytes.ts';
import { type Element, INTEGER, SEQUENCE } from '../der.ts';
import type { Pace } from '../pace.ts';
import { isTime, Malformed, sequenceOf, time } from './values.ts';

/** Serial numbers by group, each an INTEGER in DER, one after the other. No group is empty. */
export type Serials = ReadonlyMap<string, Bytes>;

export type RevocationList = {
  /** ms since 1970; undefined when the list does not say when there is a new one. */
  readonly nextUpdate: number | undefined;
  readonly serials: Serials;
};

/** The list in `der`; undefined when it is none. */
export async function readRevocationList(der: Bytes, pace: Pace): Promise<RevocationList | undefined> {
  try {
    const [body] = sequenceOf(der);
    const parts = sequenceOf(body?.whole);
    // The version is left out in the oldest lists.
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

/** The serial numbers of all, until the first of them is out of date. */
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

/** Entries between two looks at the clock. */
const ENTRIES_A_LOOK = 256;

/** Walks through the entries without making an object of each: first to see how much each group holds, then to fill them. */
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

/** Tells where the serial number of each entry stands, with its tag and length. Throws Malformed. */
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
    if (count % ENTRIES_A_LOOK === 0) await pace();
  }
}

/** With tag and length; RFC 5280 allows 22. */
const SERIAL_BYTES_MAX = 0x7f;

const GROUPS = 256;
/** The last bytes of a number tell most numbers apart, whether an authority counts or draws them. */
const GROUPED_BYTES = 8;

/** The group of the number that stands from `from` to `to`: the same however many leading bytes it was written with. */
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
  for (let at = 0; at < serials.length; ) {
    const end = at + 2 + (serials[at + 1] ?? 0);
    yield serials.subarray(at + 2, end);
    at = end;
  }
}
