/**
 * Certificate revocation lists (CRLs, or "lists") as they are stored in the mount's own storage: `crl/<name>` records where a CRL
 * came from, and `serials/<group>/<name>` holds one group of its serial numbers, each a DER INTEGER. A serial number's group is
 * computed from the number itself, so a lookup reads only one group.
 */

import { hasDamagedBlock, isCertificate, pemBlocks, pemText, pkcs7Pem, rawBlocks } from '@holdfast/api/pem';
import { NotText } from '@holdfast/api/text';
import { BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, concat, fromBase64 } from '../../../base/bytes.ts';
import { elementsIn, SEQUENCE } from '../../../base/der.ts';
import { statusFault } from '../../../base/outage.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import {
  eachSerial,
  groupOf,
  mergeCrls,
  type RevocationList,
  readRevocationList,
  type Serials,
} from '../../../base/x509/revocation-list.ts';
import { readInteger } from '../../../base/x509/values.ts';
import { writeInteger } from '../../../base/x509/write-values.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import { derive } from '../../../storage/barrier/derive.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { DerivedKind, ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { type FetchContext, fetchWithRetries } from '../jose/fetch.ts';

export type Origin = {
  /** Undefined for a CRL that was uploaded as text. */
  readonly url?: string;
  /** The CRL's nextUpdate, ms since 1970. */
  readonly nextUpdate?: number;
  /** The groups in which its serial numbers are stored. */
  readonly groups: readonly string[];
};

export const LISTS = 'crl/';
export const SERIALS = 'serials/';

export function serialsKey(group: string, name: string): string {
  return `${SERIALS}${group}/${name}`;
}

/** Returns the origin of the CRL `name` (in lower case), or undefined when there is none. */
export function getOrigin(view: ReadTx, name: string): Promise<Origin | undefined> {
  return getJson<Origin>(view, LISTS + name);
}

/** Returns up to `max` serial numbers of a CRL, in decimal. */
export async function serialsOf(view: ReadTx, name: string, max: number): Promise<readonly string[]> {
  const found: string[] = [];
  for (const group of (await getOrigin(view, name))?.groups ?? []) {
    for (const serial of eachSerial((await view.get(serialsKey(group, name))) ?? new Uint8Array(0))) {
      if (found.length === max) return found;
      found.push(readInteger(serial).toString());
    }
  }
  return found;
}

/**
 * Groups serial numbers given in the form that `serialsOf` returns. Some CAs have issued negative ones. Throws Refusal 400 for
 * other strings.
 */
export async function groupedSerials(decimals: readonly string[], pace: Pace): Promise<Serials> {
  const groups = new Map<string, BinaryWriter>();
  for (const digits of decimals) {
    if (!/^-?\d{1,128}$/.test(digits)) throw badRequest('a serial number has 1 to 128 decimal digits');
    const serial = BigInt(digits);
    const group = groupOf(serial);
    groups.getOrInsertComputed(group, () => new BinaryWriter()).raw(writeInteger(serial));
    await pace();
  }
  return new Map([...groups].map(([group, writer]) => [group, writer.finish()]));
}

/** The maximum bytes of serial numbers that one transaction stores: a larger one would block all other requests. */
const STORED_BYTES_MAX = 128 * 1024;

/** A transaction over the storage of the mount. */
export type Write = <T>(work: (view: Tx) => Promise<T>) => Promise<T>;

/**
 * Replaces a CRL group by group; meanwhile each certificate is checked against either the old CRL or the new one. It counts as
 * outdated until it is complete. If it is deleted or its source changes meanwhile, no more of it is stored.
 */
export async function putList(
  write: Write,
  name: string,
  { nextUpdate, serials }: RevocationList,
  url: string | undefined,
): Promise<void> {
  const groups = [...serials.keys()];
  const from = url === undefined ? {} : { url };
  /** Runs `work` if the stored CRL is still this one, and returns whether it is. */
  const change = (work: (view: Tx, now: Origin) => void) =>
    write(async (view) => {
      const now = await getOrigin(view, name);
      if (now === undefined || now.url !== url) return false;
      work(view, now);
      return true;
    });
  await write(async (view) => {
    const before = (await getOrigin(view, name))?.groups ?? [];
    putJson(view, LISTS + name, { ...from, groups: [...new Set([...before, ...groups])] } satisfies Origin);
  });
  for (const part of partsOf(serials)) {
    const isStillStored = await change((view) => {
      for (const [group, bytes] of part) view.put(serialsKey(group, name), bytes);
    });
    if (!isStillStored) return;
  }
  await change((view, now) => {
    for (const group of now.groups) if (!serials.has(group)) view.delete(serialsKey(group, name));
    putJson(view, LISTS + name, {
      ...from,
      ...(nextUpdate !== undefined && { nextUpdate }),
      groups,
    } satisfies Origin);
  });
}

/** Splits the groups into batches of about STORED_BYTES_MAX, one for each transaction. */
function partsOf(serials: Serials): readonly (readonly (readonly [string, Bytes])[])[] {
  const parts: (readonly [string, Bytes])[][] = [];
  let freeBytes = 0;
  for (const entry of serials) {
    freeBytes -= entry[1].length;
    if (freeBytes < 0) {
      parts.push([]);
      freeBytes = STORED_BYTES_MAX - entry[1].length;
    }
    parts.at(-1)?.push(entry);
  }
  return parts;
}

export function deleteList(view: Tx, name: string, { groups }: Origin): void {
  view.delete(LISTS + name);
  for (const group of groups) view.delete(serialsKey(group, name));
}

/**
 * A cache of the low 32 bits of each serial number of a group, across all CRLs. They rule out a certificate without reading each
 * CRL.
 */
const SERIAL_LOW_BITS: DerivedKind<Int32Array> = {
  name: 'cert-serials',
  bytesOf: ({ byteLength }) => ARRAY_BYTES + byteLength,
  replacesEntries: true,
};

/** The approximate memory overhead of a typed array. */
const ARRAY_BYTES = 200;

/** Whether any CRL lists one of the serial numbers `wanted`. */
export async function isListed(
  tx: ReadTx,
  instance: MountInstance,
  wanted: readonly bigint[],
): Promise<boolean> {
  for (const one of wanted) {
    const group = groupOf(one);
    const endings = await derive(tx, SERIAL_LOW_BITS, instance.prefix + group, async (from) =>
      lowBitsIn(await instance.view(from), group),
    );
    if (!endings.includes(Number(BigInt.asIntN(32, one)))) continue;
    for await (const serials of serialsOfGroup(await instance.view(tx), group)) {
      for (const serial of eachSerial(serials)) {
        // Comparing the last byte rules out most of them, and is much faster than parsing the integer.
        if (Number(one & 0xffn) === serial.at(-1) && readInteger(serial) === one) return true;
      }
    }
  }
  return false;
}

async function* serialsOfGroup(view: ReadTx, group: string): AsyncGenerator<Bytes> {
  for (const name of await view.list(`${SERIALS}${group}/`))
    yield (await view.get(serialsKey(group, name))) ?? new Uint8Array(0);
}

async function lowBitsIn(view: ReadTx, group: string): Promise<Int32Array> {
  const endings: number[] = [];
  for await (const serials of serialsOfGroup(view, group)) {
    for (const serial of eachSerial(serials)) {
      // In two's complement, as `readInteger` reads it. The shifts drop all but the last four bytes.
      let ending = (serial[0] ?? 0) < 0x80 ? 0 : -1;
      for (const byte of serial) ending = (ending << 8) | byte;
      endings.push(ending);
    }
  }
  return Int32Array.from(endings);
}

/** Parses all CRLs in DER, PEM, PKCS#7 or base64 into one list. Returns undefined if there is none, or if one is malformed. */
export async function parseCrls(given: Bytes, pace: Pace): Promise<RevocationList | undefined> {
  const lists: RevocationList[] = [];
  for await (const der of documentsIn(given, pace)) {
    const list = der && (await readRevocationList(der, pace));
    if (list === undefined) return undefined;
    lists.push(list);
    await pace();
  }
  return lists.length > 1 ? mergeCrls(lists, pace) : lists[0];
}

/** Yields each CRL in DER, or undefined for a malformed one. Certificates among the CRLs are skipped. */
async function* documentsIn(given: Bytes, pace: Pace): AsyncGenerator<Bytes | undefined> {
  if (given[0] === SEQUENCE) return yield* documentsInDer(given);
  const text = pemText(given);
  await pace();
  if (hasDamagedBlock(text)) yield undefined;
  await pace();
  const blocks = [...rawBlocks(text)];
  for (const block of blocks.length > 0 ? blocks : [{ label: '', base64: text.replaceAll(/\\[nr]/g, '') }]) {
    const der = await decoded(block.base64, pace);
    if (der === undefined) yield undefined;
    else if (readCertificate(der) === undefined) yield* documentsInDer(der);
  }
}

function* documentsInDer(der: Bytes): Generator<Bytes | undefined> {
  const bundle = pkcs7Pem(der);
  if (bundle === undefined) yield* elementsIn(der)?.map(({ whole }) => whole) ?? [undefined];
  else for (const block of pemBlocks(bundle)) if (!isCertificate(block)) yield fromBase64(block.base64);
}

/** The number of characters decoded at a time. Line breaks may fall anywhere. */
const SLICE_LENGTH = 65_536;

async function decoded(characters: string, pace: Pace): Promise<Bytes | undefined> {
  const parts: Bytes[] = [];
  let rest = '';
  for (let at = 0; at < characters.length; at += SLICE_LENGTH) {
    const slice = rest + characters.slice(at, at + SLICE_LENGTH).replaceAll(/\s/g, '');
    const whole = at + SLICE_LENGTH < characters.length ? slice.length - (slice.length % 4) : slice.length;
    const part = fromBase64(slice.slice(0, whole));
    if (part === undefined) return undefined;
    parts.push(part);
    rest = slice.slice(whole);
    await pace();
  }
  return concat(...parts);
}

/** The largest CAs publish CRLs of up to 20 MB. The contents of one must fit into one WAL entry. */
const LIST_BYTES_MAX: number = 24 * 1024 * 1024;
/** The timeout for fetching a CRL, ms. */
const LIST_MS_MAX = 25_000;

/** Fetches the CRL at `url`. Throws Fault with the reason on failure. */
export async function fetchedList(external: FetchContext, url: string): Promise<RevocationList> {
  const request = { method: 'GET', url, headers: { accept: '*/*' }, replyBytesMax: LIST_BYTES_MAX } as const;
  const { status, body } = await fetchWithRetries(external, request, LIST_MS_MAX);
  if (status !== 200)
    throw statusFault(status, `unexpected response code ${status} fetching CRL from ${redactedUrl(url)}`);
  const list = await parseCrls(body, paceOf(external.env)).catch((error: unknown) => {
    throw error instanceof NotText
      ? new Fault(`cannot read the CRL at ${redactedUrl(url)}: ${error.message}`)
      : error;
  });
  if (list === undefined) throw new Fault(`the CRL at ${redactedUrl(url)} is missing or damaged`);
  return list;
}
