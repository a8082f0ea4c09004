/** Entries that are JSON documents. */
import { type Bytes, text, utf8 } from '../base/bytes.ts';
import type { Tx } from './store.ts';

/** The document at `key`, or undefined. Its shape is what this program wrote there: the barrier authenticates it. */
export async function getJson<T>(tx: Tx, key: string): Promise<T | undefined> {
  const bytes: Bytes | undefined = await tx.get(key);
  return bytes === undefined ? undefined : (JSON.parse(text(bytes)) as T);
}

/** The same for documents that many requests read: all get one frozen copy, for as long as the entry is cached. */
export function getFrozenJson<T>(tx: Tx, key: string): Promise<T | undefined> {
  return tx.parsed(key, parseFrozen<T>);
}

/** Stores `document` at `key`. */
export function putJson(tx: Tx, key: string, document: unknown): void {
  tx.put(key, utf8(JSON.stringify(document)));
}

function parseFrozen<T>(bytes: Bytes): T {
  const document: T = JSON.parse(text(bytes));
  freeze(document);
  return document;
}

function freeze(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  for (const member of Object.values(value)) freeze(member);
  Object.freeze(value);
}
