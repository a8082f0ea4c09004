/**
 * Entries that are JSON documents.
 *
 * Every version ignores JSON fields that it does not know. So releases up to 0.5.0 store a document with a newer restriction
 * after a line such as `format 3`, which an older version cannot parse.
 */
import { type Bytes, text, tryText, utf8 } from '../../base/bytes.ts';
import { tryParseJson } from '../../base/json.ts';
import { Refusal } from '../../base/refusal.ts';
import type { ReadTx, Tx } from './store.ts';

const FORMAT_NEWEST = 4;
const FORMAT_LINE = /^format (\d+)\n/;

/** The document at `key`, or undefined. Its shape is what this program wrote there: the barrier authenticates it. */
export async function getJson<T>(tx: Pick<ReadTx, 'get'>, key: string): Promise<T | undefined> {
  const bytes: Bytes | undefined = await tx.get(key);
  return bytes === undefined ? undefined : parseJsonEntry<T>(bytes);
}

/** Like `getJson`, for documents that many requests read: all get one frozen copy, for as long as the entry is cached. */
export function getFrozenJson<T>(tx: ReadTx, key: string): Promise<T | undefined> {
  return tx.parsed(key, parseFrozen<T>);
}

/** Like `getFrozenJson`, for a document whose `privateKey` and `publicKey` fields stay parsed with it. */
export function getFrozenKeys<T>(tx: ReadTx, key: string): Promise<T | undefined> {
  return tx.parsed<T>(key, parseKeys);
}

const parseKeys = Object.assign(<T>(bytes: Bytes) => parseFrozen<T>(bytes), {
  keysIn: (bytes: Bytes) => text(bytes).match(/"(?:private|public)Key":"/g)?.length ?? 0,
});

export function putJson(tx: Tx, key: string, document: unknown): void {
  tx.put(key, jsonEntry(document));
}

export function jsonEntry(document: unknown): Bytes {
  return utf8(JSON.stringify(document));
}

/** The document in the bytes of an entry that `putJson` wrote. Refusal 500 for a format newer than this program. */
export function parseJsonEntry<T>(bytes: Bytes): T {
  const stored = text(bytes);
  const line = FORMAT_LINE.exec(stored);
  if (line === null) return JSON.parse(stored);
  if (Number(line[1]) > FORMAT_NEWEST) {
    throw new Refusal(
      500,
      `this entry was stored in format ${line[1]} by a newer version: upgrade this server`,
    );
  }
  return JSON.parse(stored.slice(line[0].length));
}

/** Parses an entry of any kind or format for inspection. Returns undefined if it is not a JSON document. */
export function documentIn(bytes: Bytes): unknown {
  return tryParseJson(tryText(bytes)?.replace(FORMAT_LINE, '') ?? '');
}

/**
 * Returns a copy of `document` with its fields renamed. For fields whose stored name differs from their name in the code. Keeps
 * the order of the fields.
 */
export function renamed(document: object, names: ReadonlyMap<string, string>): object {
  return Object.fromEntries(
    Object.entries(document).map(([name, value]) => [names.get(name) ?? name, value]),
  );
}

export function parseFrozen<T>(bytes: Bytes): T {
  const document = parseJsonEntry<T>(bytes);
  freeze(document);
  return document;
}

function freeze(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  for (const child of Object.values(value)) freeze(child);
  Object.freeze(value);
}
