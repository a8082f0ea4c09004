/** Connections over TCP and Unix stream sockets. */

import { dial, type Target } from '../../outside/dial.ts';
import { streamDevice } from '../streams.ts';
import type { Connection } from './connection.ts';

/** How long a closed connection may still deliver its buffered lines, ms. */
export const LINGER_MS = 5000;

/** Opens a stream connection. A collector that stops reading keeps its connection, so that it gets the sent lines when it resumes. */
export async function connectStream(target: Target, name: string, timeoutMs: number): Promise<Connection> {
  const socket = await dial(target, { msMax: timeoutMs });
  // Only a socket that is read notices that the collector has closed it.
  socket.resume().unref();
  const device = streamDevice(socket, name, timeoutMs);
  const linger = () => void setTimeout(() => socket.destroy(), LINGER_MS).unref();
  return {
    get isBroken() {
      return !socket.writable;
    },
    write: (line) => device.write(line),
    retire: () => void socket.end(linger),
    close() {
      socket.end();
      linger();
    },
  };
}
