/** Connections over TCP and Unix stream sockets. */
import { once } from 'node:events';
import { connect, type NetConnectOpts } from 'node:net';
import { streamDevice } from '../streams.ts';
import type { Connection } from './connection.ts';

const KEEP_ALIVE_MS = 15_000;
/** How long a closed connection may still deliver what it has taken, ms. */
const LINGER_MS = 5000;

/** A collector that stops reading keeps its connection, so that it gets the lines that were sent when it goes on. */
export async function connectStream(
  target: NetConnectOpts,
  name: string,
  timeoutMs: number,
): Promise<Connection> {
  const socket = connect({ ...target, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS });
  // Every write hears of an error itself.
  socket.on('error', () => undefined);
  const late = setTimeout(() => socket.destroy(new Error('timed out')), timeoutMs);
  await once(socket, 'connect').finally(() => clearTimeout(late));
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
