/** Request bodies: read under limits, then parsed as JSON or as a form. */
import type { IncomingMessage } from 'node:http';
import { joined, toBase64 } from '@holdfast/core/base/bytes';
import {
  bodyBegin,
  bodyText,
  exactNumberText,
  JSON_BODY_LIMITS,
  JSON_DOCUMENT_LIMITS,
  JSON_FREE_FORM_LIMITS,
  type JsonLimits,
  readJsonBody,
} from '@holdfast/core/base/json';
import {
  HTTP_BODIES_BYTES_MAX,
  HTTP_FORM_BYTES_MAX,
  HTTP_QUERY_PARAMETERS_MAX,
} from '@holdfast/core/base/limits';
import { inTurns, LARGE_BYTES, type Pace, type Steps } from '@holdfast/core/base/pace';
import { badRequest, Refusal } from '@holdfast/core/base/refusal';
import type { Json } from '@holdfast/core/logical/request';

/** Counts the bytes of all bodies that are held, over all listeners. */
export type BodyBudget = {
  /** Takes `bytes`; false when there is no room. */
  take(bytes: number): boolean;
  give(bytes: number): void;
};

/** Memory that a byte of a body costs while it is handled (text, values, records), and a share for all else. */
const MEMORY_PER_BODY_BYTE = 32;
/** Less would refuse single requests of ordinary size. */
const BODIES_BYTES_MIN = 4 * 1024 * 1024;

/** Most bytes of bodies that a process with `memoryBytes` may hold; 0 is unknown. */
export function bodiesBytesMaxFor(memoryBytes: number): number {
  if (memoryBytes <= 0) return HTTP_BODIES_BYTES_MAX;
  const share = Math.floor(memoryBytes / MEMORY_PER_BODY_BYTE);
  return Math.min(HTTP_BODIES_BYTES_MAX, Math.max(BODIES_BYTES_MIN, share));
}

export function bodyBudget(bytesMax: number): BodyBudget {
  let held = 0;
  return {
    take(bytes) {
      if (held + bytes > bytesMax) return false;
      held += bytes;
      return true;
    },
    give(bytes) {
      held -= bytes;
    },
  };
}

/** Go's text, which clients know. */
export function bodyTooLarge(): Refusal {
  return new Refusal(413, 'http: request body too large');
}

/** The client went away in the middle of its body: nobody waits for an answer. */
export class BodyAborted extends Error {
  override readonly name = 'BodyAborted';
}

/** A client has to send this share of the length that it declares, before the server sets room aside for all of it. */
const EARNEST_SHARE: number = 1 / 32;

/** A large body goes into one buffer as it comes. Thousands of kept chunks would double its memory, and slow the collector. */
class Received {
  readonly #declared: number;
  readonly #chunks: Uint8Array[] = [];
  #length = 0;
  #buffer: Uint8Array | undefined;

  /** The HTTP parser delivers no more than `declared`, unless that is 0. */
  constructor(declared: number) {
    this.#declared = declared;
  }

  add(chunk: Uint8Array): void {
    if (this.#buffer === undefined) this.#chunks.push(chunk);
    else this.#buffer.set(chunk, this.#length);
    this.#length += chunk.length;
    const isLarge = this.#declared >= LARGE_BYTES && this.#declared <= HTTP_BODIES_BYTES_MAX;
    if (this.#buffer || !isLarge || this.#length < this.#declared * EARNEST_SHARE) return;
    this.#buffer = new Uint8Array(this.#declared);
    this.#length = 0;
    for (const early of this.#chunks.splice(0)) this.add(early);
  }

  whole(pace: Pace): Uint8Array | Promise<Uint8Array> {
    const single = this.#chunks.length === 1 ? this.#chunks[0] : this.#buffer?.subarray(0, this.#length);
    return single ?? inTurns(joined(this.#chunks), pace);
  }
}

/**
 * The whole body. `bytesMax` 0 is no limit. Throws Refusal 413 as soon as it is certain that the body is too
 * large, Refusal 503 when all bodies together are, BodyAborted when the client went away.
 * The caller gives the body's length back to `budget` when it is done with it.
 */
export function readBody(
  request: IncomingMessage,
  bytesMax: number,
  budget: BodyBudget,
  pace: Pace,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const declared = Number(request.headers['content-length'] ?? '0');
    if (bytesMax > 0 && declared > bytesMax) {
      reject(bodyTooLarge());
      return;
    }
    const received = new Received(declared);
    let length = 0;
    const stop = (error: Error): void => {
      request.off('data', onData);
      request.off('end', onEnd);
      request.off('close', onClose);
      request.off('error', onClose);
      // A late reset of the connection must find a listener.
      request.on('error', () => undefined);
      budget.give(length);
      reject(error);
    };
    const onData = (chunk: Uint8Array): void => {
      if (bytesMax > 0 && length + chunk.length > bytesMax) stop(bodyTooLarge());
      else if (!budget.take(chunk.length))
        stop(new Refusal(503, 'too many request bodies at once, try again'));
      else {
        length += chunk.length;
        received.add(chunk);
      }
    };
    const onEnd = (): void => {
      request.off('close', onClose);
      resolve(received.whole(pace));
    };
    const onClose = (): void => stop(new BodyAborted('client closed the connection'));
    request.on('data', onData);
    request.on('end', onEnd);
    request.on('close', onClose);
    request.on('error', onClose);
  });
}

/** Bytes that are looked at in one step. */
const STEP_BYTES: number = 64 * 1024;

/** Paths whose bodies are declared member by member; all others may hold what is the client's own. */
const DECLARED = /^(?:sys(?!\/import\/)|auth|identity)\//;
const DOCUMENTS: ReadonlySet<string> = new Set(['sys/wrapping/wrap']);

function limitsFor(path: string): JsonLimits {
  if (DOCUMENTS.has(path)) return JSON_DOCUMENT_LIMITS;
  return DECLARED.test(path) ? JSON_BODY_LIMITS : JSON_FREE_FORM_LIMITS;
}

/**
 * The members of a body, whatever its type says: Vault parses JSON unless the type is a form and the text does
 * not begin like JSON. An empty body has none. Throws Refusal 400. What its sender should know goes to `warnings`.
 */
export function* parseBody(
  bytes: Uint8Array,
  contentType: string,
  path: string,
  warnings: string[] = [],
): Steps<Json> {
  if (yield* isBlank(bytes)) return emptyObject();
  if (mediaType(contentType) === 'application/ocsp-request' && path.endsWith('ocsp')) {
    if (bytes.length > HTTP_FORM_BYTES_MAX) throw bodyTooLarge();
    return { req: toBase64(bytes) };
  }
  if (mediaType(contentType) === 'application/x-www-form-urlencoded') {
    // What curl calls a form unless it is told otherwise.
    if (!isDocument(bodyBegin(bytes))) {
      if (bytes.length > HTTP_FORM_BYTES_MAX) throw bodyTooLarge();
      return parseForm(bodyText(bytes));
    }
  }
  const value = yield* readJsonBody(bytes, limitsFor(path), warnings);
  if (value === null) return emptyObject();
  if (!isObject(value)) throw badRequest('failed to parse JSON input: a JSON object is expected');
  return value;
}

function* isBlank(bytes: Uint8Array): Steps<boolean> {
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte !== 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d) return false;
    if ((at + 1) % STEP_BYTES === 0) yield;
  }
  return true;
}

function isObject(value: unknown): value is Json {
  // A bare number that is kept exactly is an object to `typeof`, but has no members.
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    exactNumberText(value) === undefined
  );
}

/** JSON, or JSON behind a comment or a fence: that gets its complaint instead of being stored as a strange name. */
function isDocument(source: string): boolean {
  return /^\s*[{[]/.test(source) || (source.includes('{') && !source.includes('='));
}

/** `application/json` of `application/json; charset=utf-8`, lower case. */
export function mediaType(contentType: string): string {
  return (contentType.split(';')[0] ?? '').trim().toLowerCase();
}

function emptyObject(): Record<string, unknown> {
  return Object.create(null);
}

function parseForm(source: string): Json {
  const form = emptyObject();
  let count = 0;
  for (const [name, value] of new URLSearchParams(source)) {
    count += 1;
    if (count > HTTP_QUERY_PARAMETERS_MAX) throw badRequest('error parsing form data');
    const earlier = form[name];
    form[name] = earlier === undefined ? value : `${String(earlier)},${value}`;
  }
  return form;
}
