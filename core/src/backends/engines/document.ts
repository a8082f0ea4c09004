/** Storage encoding and listings, shared by the engines that store clients' own documents. */

import { isObject } from '@holdfast/api/values';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { exactNumberText, readJsonExact, type ValueMeter } from '../../base/json.ts';
import { jsonText } from '../../base/json-text.ts';
import { DOCUMENT_FIELDS_MAX, ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { paceOf, runPaced, type Steps } from '../../base/pace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { Context } from '../../model/logical/context.ts';
import type { Json } from '../../model/logical/request.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';

/** The number of fields of a document that are handled in one step. */
export const STEP_FIELDS = 1024;

/** Encodes `document` for storage. Throws Refusal 413 if it exceeds the limit on an entry's size or on the number of fields. */
export function encodeDocument(env: Env, document: Json | null): Promise<Bytes> {
  return runPaced(encoded(document, env.entryBytesMax), paceOf(env));
}

function* encoded(document: Json | null, bytesMax = ENTRY_BYTES_MAX): Steps<Bytes> {
  const { fieldCount, characterCount } = yield* measured(document);
  if (fieldCount > DOCUMENT_FIELDS_MAX) throw new Refusal(413, 'JSON body has too many fields');
  // Avoid encoding megabytes only to find that they exceed the limit.
  if (characterCount > bytesMax) throw tooLarge(characterCount, bytesMax);
  const bytes = utf8(yield* jsonText(document));
  if (bytes.length > bytesMax) throw tooLarge(bytes.length, bytesMax);
  return bytes;
}

function tooLarge(bytes: number, bytesMax: number): Refusal {
  return new Refusal(413, `put failed due to value being too large; max ${bytesMax}, got ${bytes}`);
}

/** Counts the fields of `document`, up to the limit, and the characters of their strings and numbers. */
function* measured(
  document: Json | null,
): Steps<{ readonly fieldCount: number; readonly characterCount: number }> {
  let fieldCount = 0;
  let characterCount = 0;
  const waiting: unknown[] = [document];
  for (let seen = 1; waiting.length > 0 && fieldCount <= DOCUMENT_FIELDS_MAX; seen++) {
    if (seen % STEP_FIELDS === 0) yield;
    const value = waiting.pop();
    const text = typeof value === 'string' ? value : exactNumberText(value);
    characterCount += text?.length ?? 0;
    if (typeof value !== 'object' || value === null || text !== undefined) continue;
    for (const name of Object.keys(value)) {
      waiting.push((value as Json)[name]);
      if (++fieldCount % STEP_FIELDS === 0) yield;
    }
  }
  return { fieldCount, characterCount };
}

/** Parses a stored document, keeping its numbers as they were written. Returns null if the client stored null. */
export function* readDocument(bytes: Bytes, meter?: ValueMeter): Steps<Json | null> {
  const value = yield* readJsonExact(text(bytes), meter);
  return isObject(value) || value === null ? value : {};
}

/** The document at `key`, or undefined. */
export async function getDocument(
  { env, request }: Pick<Context, 'env' | 'request'>,
  view: ReadTx,
  key: string,
): Promise<Json | null | undefined> {
  const bytes = await view.get(key);
  const meter: ValueMeter = (size) => request.charge?.raise('document', size);
  return bytes === undefined ? undefined : runPaced(readDocument(bytes, meter), paceOf(env));
}

/** `path` as the prefix of a listing: empty for the root, else with a trailing slash. */
export function listPrefix(path: string): string {
  return path === '' || path.endsWith('/') ? path : `${path}/`;
}

/** Refusal 400 for a write to a folder. */
export function refuseFolder(path: string): void {
  if (path.endsWith('/')) throw badRequest("cannot write to a path ending in '/'");
}
