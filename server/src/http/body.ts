/** Request bodies: read under limits, then parsed as JSON or as a form. */
import { isObject } from '@holdfast/api/values';
import { concat, toBase64 } from '@holdfast/core/base/bytes';
import { type Charge, COPIES } from '@holdfast/core/base/charge';
import {
  bodyPrefix,
  bodyText,
  JSON_BODY_LIMITS,
  JSON_DOCUMENT_LIMITS,
  JSON_FREE_FORM_LIMITS,
  type JsonLimits,
  readJsonBody,
  type ValueMeter,
} from '@holdfast/core/base/json';
import {
  HTTP_BODIES_BYTES_MAX,
  HTTP_FORM_BYTES_MAX,
  HTTP_QUERY_PARAMETERS_MAX,
} from '@holdfast/core/base/limits';
import { type Pace, runPaced, type Steps } from '@holdfast/core/base/pace';
import { badRequest, Refusal } from '@holdfast/core/base/refusal';
import type { Json } from '@holdfast/core/model/logical/request';
import type { HttpRequest } from './messages.ts';

/** The refusal for an oversized body. It has Go's message, which clients recognize. */
export function bodyTooLarge(): Refusal {
  return new Refusal(413, 'http: request body too large');
}

function tooManyBodies(): Refusal {
  return new Refusal(503, 'too many request bodies at once, try again');
}

/** The client disconnected in the middle of its request, so no response is needed. */
export class BodyAborted extends Error {
  override readonly name = 'BodyAborted';
}

/** A body of this size or more goes into a resizable buffer, which grows and shrinks in steps of this size. */
const RESIZE_STEP_BYTES: number = 1024 * 1024;

/**
 * Collects a body. A large one goes into one resizable buffer as it arrives, and `release` frees its pages. Plain buffers wait
 * for the garbage collector, and each one of 30 MB would start a full collection.
 */
class BodyBuffer {
  readonly #bytesMax: number;
  readonly #chunks: Uint8Array[] = [];
  #length = 0;
  #memory: ArrayBuffer | undefined;

  /** No more than `bytesMax` are added. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Appends a chunk. Returns false if the memory cannot be allocated. */
  add(chunk: Uint8Array): boolean {
    const length = this.#length + chunk.length;
    if (length >= RESIZE_STEP_BYTES && !this.#ensureCapacity(length)) return false;
    this.#length = length;
    this.#chunks.push(chunk);
    if (this.#memory === undefined) return true;
    const bytes = this.#taken();
    new Uint8Array(this.#memory).set(bytes, length - bytes.length);
    return true;
  }

  #ensureCapacity(length: number): boolean {
    try {
      const memory = this.#memory ?? new ArrayBuffer(0, { maxByteLength: this.#bytesMax });
      if (length > memory.byteLength) memory.resize(Math.min(length + RESIZE_STEP_BYTES, this.#bytesMax));
      this.#memory = memory;
      return true;
    } catch {
      // Only a RangeError: a limit of the address space, or of committed memory.
      return false;
    }
  }

  whole(): Uint8Array {
    return this.#memory === undefined ? this.#taken() : new Uint8Array(this.#memory, 0, this.#length);
  }

  #taken(): Uint8Array {
    const chunks = this.#chunks.splice(0);
    return chunks.length === 1 ? (chunks[0] as Uint8Array) : concat(...chunks);
  }
}

/** Frees the memory of a large body in steps, after which the body is empty. Does nothing for a small one. */
export function* release({ buffer }: Uint8Array): Steps<void> {
  while (buffer instanceof ArrayBuffer && buffer.resizable && buffer.byteLength > 0) {
    buffer.resize(Math.max(0, buffer.byteLength - RESIZE_STEP_BYTES));
    yield;
  }
}

/** Yield after this many bytes: the event loop would read 2 MB from one socket before it polls the next. */
const YIELD_BYTES: number = 256 * 1024;

/**
 * Reads the whole body. `bytesMax` 0 is no limit. Throws Refusal 413 as soon as the body is known to be too large, Refusal 503 if
 * its caller's share has no room for it, and BodyAborted if the client disconnected. The caller releases the body when it is done.
 */
export function readBody(
  request: HttpRequest,
  bytesMax: number,
  charge: Charge,
  pace: Pace,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const declared = Number(request.headers['content-length'] ?? '0');
    if (bytesMax > 0 && declared > bytesMax) {
      reject(bodyTooLarge());
      return;
    }
    // Bodies that each took their memory as it arrived could all be refused halfway.
    charge.raise('body', COPIES * declared);
    const received = new BodyBuffer(
      Math.min(declared || bytesMax || HTTP_BODIES_BYTES_MAX, HTTP_BODIES_BYTES_MAX),
    );
    let length = 0;
    let yieldAt = YIELD_BYTES;
    const stop = (error: unknown): void => {
      request.off('data', onData);
      request.off('end', onEnd);
      request.off('close', onClose);
      request.off('error', onClose);
      // A late reset of the connection must find a listener.
      request.on('error', () => undefined);
      void runPaced(release(received.whole()), pace);
      reject(error);
    };
    const keep = (chunk: Uint8Array): void => {
      length += chunk.length;
      if (bytesMax > 0 && length > bytesMax) throw bodyTooLarge();
      charge.raise('body', COPIES * length);
      if (!received.add(chunk)) throw tooManyBodies();
    };
    const onData = (chunk: Uint8Array): void => {
      try {
        keep(chunk);
      } catch (refusal) {
        stop(refusal);
        return;
      }
      if (length < yieldAt) return;
      yieldAt = length + YIELD_BYTES;
      request.pause();
      setImmediate(() => request.resume());
    };
    const onEnd = (): void => {
      request.off('close', onClose);
      resolve(received.whole());
    };
    const onClose = (): void => stop(new BodyAborted('client closed the connection'));
    request.on('data', onData);
    request.on('end', onEnd);
    request.on('close', onClose);
    request.on('error', onClose);
  });
}

/** Bytes that are scanned in one step. */
const STEP_BYTES: number = 64 * 1024;

/** Paths whose bodies have declared fields. All others may hold arbitrary client data. */
const DECLARED = /^(?:sys(?!\/(?:import|audit-hash)\/)|auth|identity)\//;
const DOCUMENTS: ReadonlySet<string> = new Set(['sys/wrapping/wrap']);
/** Paths whose bodies list entity IDs. A namespace may precede them. */
const WITH_ENTITY_IDS = /(?:^|\/)(?:identity\/(?:group|entity\/batch-delete)|sys\/import\/group)(?:\/|$)/;

function limitsFor(path: string): JsonLimits {
  if (DOCUMENTS.has(path)) return JSON_DOCUMENT_LIMITS;
  const limits = DECLARED.test(path) ? JSON_BODY_LIMITS : JSON_FREE_FORM_LIMITS;
  return WITH_ENTITY_IDS.test(path) ? { ...limits, takesEntityIds: true } : limits;
}

/**
 * Parses a body into fields, regardless of its content type: Vault parses JSON unless the type is a form and the text does not
 * begin like JSON. An empty body has no fields. Throws Refusal 400. Hints for the client are added to `warnings`.
 */
export function* parseBody(
  bytes: Uint8Array,
  contentType: string,
  path: string,
  warnings: string[] = [],
  meter?: ValueMeter,
): Steps<Json> {
  if (yield* isBlank(bytes)) return emptyObject();
  if (mediaType(contentType) === 'application/ocsp-request' && path.endsWith('ocsp')) {
    if (bytes.length > HTTP_FORM_BYTES_MAX) throw bodyTooLarge();
    return { req: toBase64(bytes) };
  }
  if (mediaType(contentType) === 'application/x-www-form-urlencoded') {
    // curl sends the content type of a form by default.
    if (!isDocument(bodyPrefix(bytes))) {
      if (bytes.length > HTTP_FORM_BYTES_MAX) throw bodyTooLarge();
      return parseForm(bodyText(bytes));
    }
  }
  const value = yield* readJsonBody(bytes, limitsFor(path), warnings, meter);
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

/**
 * Whether the text is JSON, possibly after a comment or a code fence. It then gets a JSON error, instead of being stored as an
 * odd form field.
 */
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
