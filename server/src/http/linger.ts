/**
 * Lingering close of a connection whose request was answered before its body had arrived (RFC 9112, 9.6). Closing a socket with
 * unread data resets it, and the client would lose the response. Many clients read it only after they have sent the whole body.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Time limits for the rest of the body, and for a pause in it. They are nginx's `lingering_time` and `lingering_timeout`. */
export const LINGER_MS_MAX = 30_000;
export const LINGER_SILENCE_MS_MAX = 5_000;

/** With `_last`, Node destroys the socket as soon as the response is written. It has no public way to prevent that. */
type Response = ServerResponse & { _last?: boolean };

/** After an early response, closes the sending side and discards the rest of the body. */
export function lingerAfterEarlyResponse(request: IncomingMessage, response: Response): void {
  // Node detaches the socket from a request whose stream is destroyed.
  const { socket } = request;
  response.prependListener('finish', () => {
    if (request.complete || socket.destroyed) return;
    response._last = false;
    socket.end();
    destroyAfter(socket, LINGER_MS_MAX);
    const silence = destroyAfter(socket, LINGER_SILENCE_MS_MAX);
    request.on('data', () => silence.refresh()).once('end', () => socket.destroy());
    request.resume();
  });
}

/** Destroys `socket` after `ms`, unless it closes first. Returns the timer. */
export function destroyAfter(socket: Socket, ms: number): NodeJS.Timeout {
  const timer = setTimeout(() => socket.destroy(), ms).unref();
  socket.once('close', () => clearTimeout(timer));
  return timer;
}
