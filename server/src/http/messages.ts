/**
 * The parts of a request and its response that the front end uses. They are Node's own objects, or proxies for those of a request
 * worker.
 */
import type { IncomingMessage } from 'node:http';
import type { Readable, Writable } from 'node:stream';

export type HttpRequest = Readable &
  Readonly<
    Pick<
      IncomingMessage,
      'method' | 'httpVersion' | 'headers' | 'headersDistinct' | 'rawHeaders' | 'complete'
    >
  > &
  Pick<IncomingMessage, 'url'> & { readonly socket: { destroy(): unknown } };

export type HttpResponse = Writable & {
  readonly req: Pick<HttpRequest, 'method'>;
  readonly headersSent: boolean;
  /** `headers` alternates names and values. */
  writeHead(status: number, reason: string | undefined, headers: string[]): unknown;
  flushHeaders(): void;
  /** Closes the connection once it has been silent for `ms`; 0 is no limit. */
  setTimeout(ms: number): unknown;
};

/** Node's objects for a request and its response, and for each header name or value in their tables. */
const MESSAGE_BYTES = 4096;
const HEADER_BYTES = 100;

/** The memory of a request without its body. */
export function headBytes({ url = '', rawHeaders }: HttpRequest): number {
  let bytes = MESSAGE_BYTES + 2 * url.length;
  for (const text of rawHeaders) bytes += HEADER_BYTES + 2 * text.length;
  return bytes;
}
