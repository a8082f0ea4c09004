/**
 * Requests that a client sends before it has the response to an earlier one (RFC 9112, 9.3.2). Node would start them all at once,
 * and keep their responses. Here they run one after the other, as in Go, and the connection is not read while they wait.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { anonymous, Charge, type Charges } from '@holdfast/core/base/charge';
import { headBytes } from './messages.ts';

/** Node stops reading a connection whose waiting responses have more bytes than its buffer. This reports such bytes. */
type Waiting = ServerResponse & { _onPendingData?(bytes: number): void };

/** Returns the function that calls `serve` once all earlier responses of the request's connection are sent. */
export function takeTurns(
  charges: Charges,
  serve: (request: IncomingMessage, response: ServerResponse) => void,
): (request: IncomingMessage, response: Waiting) => void {
  const ofConnection = new WeakMap<Socket, Charge>();
  const open = (socket: Socket): Charge => {
    const address = socket.remoteAddress ?? '';
    const charge = new Charge(charges, address);
    charge.hold();
    charge.identify(anonymous('pipelined', address));
    socket.once('close', () => charge.release());
    return charge;
  };
  return (request, response) => {
    if (response.socket !== null) return serve(request, response);
    const { socket } = request;
    // Node parses all that one read has brought, which can be thousands of requests.
    const charge = ofConnection.getOrInsertComputed(socket, open);
    const bytes = headBytes(request) + Math.min(Number(request.headers['content-length'] ?? 0), READ_BYTES);
    try {
      charge.add(bytes);
    } catch {
      socket.destroy();
      return;
    }
    response._onPendingData?.(socket.writableHighWaterMark + 1);
    response.once('socket', () => {
      charge.add(-bytes);
      response._onPendingData?.(-socket.writableHighWaterMark - 1);
      serve(request, response);
    });
  };
}

/** The most that Node reads at once, and so buffers of a waiting body. */
const READ_BYTES = 64 * 1024;
