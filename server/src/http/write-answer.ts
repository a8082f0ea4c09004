/** Sends an answer: transport and safety headers added, then the bytes. */
import { STATUS_CODES } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setImmediate as turnOfOthers } from 'node:timers/promises';
import { utf8 } from '@holdfast/core/base/bytes';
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

/** Most bytes that wait for a client that follows the log; it is told how many lines it missed. */
const FEED_WAITING_BYTES_MAX = 1024 * 1024;

export type AnswerContext = {
  readonly secure: boolean;
  /** Whether the connection ends with this answer. */
  readonly close: boolean;
  readonly custom: ResponseHeaders;
  /** Headers of the edge: CORS, host name, namespace. */
  readonly extra: Readonly<Record<string, string>>;
};

/** `{"errors": […]}` with the line end that Go's encoder writes. */
export function refusalAnswer(refusal: Refusal): HttpResult {
  return {
    status: refusal.status,
    headers: refusal instanceof NotServing ? { connection: 'close' } : {},
    body: utf8(`${JSON.stringify({ errors: refusal.errors, ...refusal.body })}\n`),
  };
}

/** `content-type` as `Content-Type`: HTTP does not care, scripts that search a head do. */
function spelled(name: string): string {
  return name.replace(/(?:^|-)[a-z]/g, (letters) => letters.toUpperCase());
}

/** Bytes that are encrypted and handed to the system in one step. */
const STEP_BYTES: number = 256 * 1024;

/** Ends `response` with `answer`. Headers given later in this list win: defaults, edge, custom, answer. */
export function writeAnswer(
  response: HttpResponse,
  answer: HttpResult,
  context: AnswerContext,
): Promise<void> | void {
  const isBodiless = answer.status === 204 || answer.status === 304;
  writeHead(response, answer, context, isBodiless ? undefined : answer.body.length);
  if (answer.body.length > STEP_BYTES) return pipeline(stepsOf(answer.body), response);
  response.end(answer.body);
}

async function* stepsOf(body: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < body.length; at += STEP_BYTES) {
    yield body.subarray(at, at + STEP_BYTES);
    // The system may take all of it at once.
    await turnOfOthers();
  }
}

/** Sends a file as fast as the client takes it. One that goes away, or takes nothing for long, ends it. */
export async function writeFileAnswer(
  response: HttpResponse,
  answer: HttpResult,
  file: PackedFile,
  context: AnswerContext,
): Promise<void> {
  writeHead(response, answer, context, file.length);
  response.setTimeout(FILE_SILENCE_MS_MAX);
  // Half a file is no answer: the connection is cut, and the client sees that something is missing.
  await pipeline(file.bytes, response);
}

/** Begins a response without a length, which may be silent for hours. The connection ends with it. */
export function writeStreamHead(response: HttpResponse, answer: HttpResult, context: AnswerContext): void {
  writeHead(response, answer, { ...context, close: true });
  response.setTimeout(0);
  response.flushHeaders();
}

/** Sends lines as they come. */
export function writeFeedAnswer(
  response: HttpResponse,
  answer: HttpResult,
  feed: Feed,
  context: AnswerContext,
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
      // A reader that has stalled never takes the end.
      response.setTimeout(FILE_SILENCE_MS_MAX);
      response.end();
    },
  );
  response.once('close', stop);
}

/** Node takes a list of names and values as it is, where `setHeader` builds a table first. */
function writeHead(
  response: HttpResponse,
  answer: HttpResult,
  context: AnswerContext,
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
  // With its own reason: Node would keep that of a head that it has refused.
  response.writeHead(answer.status, STATUS_CODES[answer.status], head);
}
