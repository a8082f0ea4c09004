/** Sends a response: adds the transport and security headers, then writes the body. */
import { STATUS_CODES } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { utf8 } from '@holdfast/core/base/bytes';
import { FREE_BYTES } from '@holdfast/core/base/charge';
import { NotServing, type Refusal } from '@holdfast/core/base/refusal';
import type { Feed } from '@holdfast/core/model/logical/request';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import { headersFor, type ResponseHeaders } from '../config/response-headers.ts';
import { streamSink } from '../process/log.ts';
import type { PackedFile } from '../snapshot/pack.ts';
import { FILE_SILENCE_MS_MAX } from '../snapshot/upload.ts';
import type { HttpResponse } from './messages.ts';

/** Vault's value. */
const STRICT_TRANSPORT_SECURITY = 'max-age=31536000; includeSubDomains';

/** The backlog limit for a client that streams the log. It is told how many lines it missed. */
const FEED_WAITING_BYTES_MAX = 1024 * 1024;

export type ResponseContext = {
  readonly secure: boolean;
  /** Whether the connection ends with this response. */
  readonly close: boolean;
  readonly custom: ResponseHeaders;
  /** Headers that the HTTP front end adds: CORS, host name, namespace. */
  readonly extra: Readonly<Record<string, string>>;
};

/** Builds an error response. Its body is `{"errors": […]}` with the line end that Go's encoder writes. */
export function refusalResult(refusal: Refusal): HttpResult {
  return {
    status: refusal.status,
    headers: refusal instanceof NotServing ? { connection: 'close' } : {},
    body: utf8(`${JSON.stringify({ errors: refusal.errors, ...refusal.body })}\n`),
  };
}

/** Spells `content-type` as `Content-Type`. HTTP ignores case, but scripts that search the headers do not. */
function spelled(name: string): string {
  return name.replace(/(?:^|-)[a-z]/g, (match) => match.toUpperCase());
}

/** Bytes that are encrypted and handed to the system in one step. */
const STEP_BYTES: number = 256 * 1024;

/**
 * Ends `response` with `answer`. Headers override each other in this order: the defaults, the front end's, the listener's custom
 * headers, and those of `answer`.
 */
export function writeResponse(
  response: HttpResponse,
  answer: HttpResult,
  context: ResponseContext,
): Promise<void> | void {
  const isBodiless = answer.status === 204 || answer.status === 304;
  writeHead(response, answer, context, isBodiless ? undefined : answer.body.length);
  if (answer.body.length > FREE_BYTES) {
    // A client that reads nothing would keep its share for ever.
    const stall = setTimeout(() => response.destroy(), FILE_SILENCE_MS_MAX).unref();
    response.once('close', () => clearTimeout(stall));
    if (answer.body.length > STEP_BYTES) return pipeline(stepsOf(answer.body, stall), response);
  }
  response.end(answer.body);
}

/** The memory of a response until it is sent: its body, and the step that TLS has encrypted. */
export function unsentBytes({ body }: HttpResult): number {
  return body.length + Math.min(body.length, STEP_BYTES);
}

async function* stepsOf(body: Uint8Array, stall: NodeJS.Timeout): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < body.length; at += STEP_BYTES) {
    yield body.subarray(at, at + STEP_BYTES);
    stall.refresh();
    // Yield, because the kernel may accept every step without blocking.
    await yieldToEventLoop();
  }
}

/** Sends a file as fast as the client reads it. The transfer ends if the client disconnects or stalls. */
export async function writeFileResponse(
  response: HttpResponse,
  answer: HttpResult,
  file: PackedFile,
  context: ResponseContext,
): Promise<void> {
  writeHead(response, answer, context, file.length);
  response.setTimeout(FILE_SILENCE_MS_MAX);
  // After a partial file the connection is destroyed, so that the client sees that it is incomplete.
  await pipeline(file.bytes, response);
}

/** Begins a response without a length, which may be silent for hours. The connection ends with it. */
export function writeStreamHead(response: HttpResponse, answer: HttpResult, context: ResponseContext): void {
  writeHead(response, answer, { ...context, close: true });
  response.setTimeout(0);
  response.flushHeaders();
}

/** Streams the lines of `feed`, such as the server's log, as they come. */
export function writeFeedResponse(
  response: HttpResponse,
  answer: HttpResult,
  feed: Feed,
  context: ResponseContext,
): void {
  writeStreamHead(response, answer, context);
  if (response.req.method === 'HEAD') {
    response.end();
    return;
  }
  const sink = streamSink(response, FEED_WAITING_BYTES_MAX);
  const stop = feed(
    (line) => sink.write(line),
    () => {
      // Set a timeout, because a stalled reader would never read the end of the stream.
      response.setTimeout(FILE_SILENCE_MS_MAX);
      response.end();
    },
  );
  response.once('close', stop);
}

/**
 * Writes the status and headers. They are passed as a flat list, which Node takes as it is, whereas `setHeader` builds a table
 * first.
 */
function writeHead(
  response: HttpResponse,
  answer: HttpResult,
  context: ResponseContext,
  length?: number,
): void {
  const names = ['cache-control', 'x-content-type-options', 'content-type'];
  const head = [
    'Cache-Control',
    'no-store',
    'X-Content-Type-Options',
    'nosniff',
    'Content-Type',
    'application/json',
  ];
  const set = (name: string, value: string, spelling?: string): void => {
    const lower = name.toLowerCase();
    const at = names.indexOf(lower);
    if (at >= 0) {
      head[2 * at + 1] = value;
    } else {
      names.push(lower);
      head.push(spelling ?? spelled(name), value);
    }
  };
  if (context.secure)
    set('strict-transport-security', STRICT_TRANSPORT_SECURITY, 'Strict-Transport-Security');
  for (const [name, value] of Object.entries(context.extra)) set(name, value);
  for (const [name, value] of headersFor(context.custom, answer.status)) set(name, value);
  for (const [name, value] of Object.entries(answer.headers)) set(name, value);
  if (context.close) set('connection', 'close');
  if (length !== undefined) set('content-length', String(length), 'Content-Length');
  // Pass the reason phrase, because Node would keep that of headers that it has rejected.
  response.writeHead(answer.status, STATUS_CODES[answer.status], head);
}
