/**
 * Handles requests whose `Upgrade` header is ignored, such as the h2c that Java's client offers with each. Node would serve them,
 * but its parser then drops pipelined bytes and reports no error in the next request, not even for LIST. So a new parser reads
 * them without the header.
 */
import { _connectionListener as attachParser, type IncomingMessage, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { HTTP_HEADERS_MAX } from '@holdfast/core/base/limits';
import { afterResponse, releaseParser } from './list-method.ts';

declare module 'node:http' {
  /** Gives a socket its parser. A `connection` event would also count it as new. Node exports this without a type. */
  export function _connectionListener(this: Server, socket: Socket): void;
}

/** Node's parser calls `onIncoming` after the headers of each request, and the result tells it how to go on. */
type Parser = { onIncoming(request: { readonly upgrade: boolean }, keepAlive: boolean): number };

/** The result with which llhttp reads no body, and leaves the remaining bytes to the `upgrade` event. */
const STOP_AFTER_HEADERS = 2;

/**
 * Makes the socket's new parser stop after the headers of an upgrade. It would otherwise consume the body, which
 * `parseWithoutUpgrade` must put back as it was sent.
 */
export function stopAtUpgrade(socket: Socket): void {
  const { parser } = socket as Socket & { readonly parser: Parser };
  const { onIncoming } = parser;
  parser.onIncoming = (request, keepAlive) => {
    const result = onIncoming(request, keepAlive);
    return request.upgrade ? STOP_AFTER_HEADERS : result;
  };
}

/** Whether the request can be rebuilt. Node drops the headers beyond its limit, and one of them may give the length of the body. */
export function canParseAgain({ rawHeaders }: IncomingMessage): boolean {
  return rawHeaders.length < 2 * HTTP_HEADERS_MAX;
}

/**
 * Puts the request back on its socket without the `Upgrade` header, and attaches a new parser. To be called from the server's
 * `upgrade` event. `early` is what the client has sent after the request headers.
 */
export function parseWithoutUpgrade(server: Server, request: IncomingMessage, early: Buffer): void {
  const { method, url, httpVersion, rawHeaders, socket } = request;
  let head = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2)
    if (rawHeaders[at]?.toLowerCase() !== 'upgrade') head += `${rawHeaders[at]}:${rawHeaders[at + 1]}\r\n`;
  socket.unshift(Buffer.concat([Buffer.from(`${head}\r\n`, 'latin1'), early]));
  const cut = (): void => void socket.destroy();
  socket.on('error', cut).on('timeout', cut);
  afterResponse(socket, () => {
    if (socket.destroyed) return;
    releaseParser(socket.off('error', cut).off('timeout', cut));
    attachParser.call(server, socket);
    stopAtUpgrade(socket);
    socket.resume();
  });
}
