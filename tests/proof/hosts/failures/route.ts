/** The network between the servers and an external service on loopback. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { Cleanup } from '../../../../tools/cluster/builder.ts';
import { freePort } from '../../../../tools/cluster/ports.ts';

/** A service that is `down` refuses connections. A `silent` one accepts them, and never answers. */
export type Condition = 'up' | 'slow' | 'down' | 'silent';

export type Route = {
  /** The address of the service, with the port of this route. */
  readonly address: string;
  /** Ends all connections, as a restart of the service does. */
  set(condition: Condition): Promise<void>;
};

const HOST = '127.0.0.1';
const PORT = /(?<=127\.0\.0\.1:)\d+/;
const DELAY_MS = 2000;

/** `address` is any text with `127.0.0.1:PORT`. */
export async function routeTo(t: Cleanup, address: string): Promise<Route> {
  const port = await freePort();
  const sockets = new Set<Socket>();
  let current: Condition = 'down';
  const track = (socket: Socket) => {
    sockets.add(socket);
    return socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
  };
  const listener = createServer((client) => {
    track(client);
    if (current === 'silent') return;
    const service = track(connect(Number(PORT.exec(address)), HOST)).on('close', () => client.end());
    client.on('close', () => service.destroy());
    setTimeout(() => client.pipe(service).pipe(client), current === 'slow' ? DELAY_MS : 0);
  });
  async function set(condition: Condition): Promise<void> {
    current = condition;
    const closed = listener.listening && once(listener.close(), 'close');
    await Promise.all([closed, ...[...sockets].map((socket) => once(socket.destroy(), 'close'))]);
    if (condition !== 'down') await once(listener.listen(port, HOST), 'listening');
  }
  t.after(() => set('down'));
  await set('up');
  return { address: address.replace(PORT, String(port)), set };
}
