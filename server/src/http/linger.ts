/** The end of a connection whose request was answered before its body was there. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** How long a refused body may still drain, so that its client sees the answer before the reset, ms (Go: 500). */
const LINGER_MS = 500;

/** After an early answer the rest of the body is thrown away for a moment, then the connection is cut. */
export function lingerWhenCut(request: IncomingMessage, response: ServerResponse): void {
  // A handler that stops reading destroys the request, which then has no socket.
  const { socket } = request;
  response.on('finish', () => {
    if (request.complete) return;
    request.resume();
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  });
}
