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
