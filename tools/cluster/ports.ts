/** Allocates ports for the servers that tests start. No two processes that use this module get the same port. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';

/** Below the range from which Linux takes ports for outgoing connections (32768 and up). */
const PORT_FIRST = 12_000;
const PORT_LAST = 31_999;
const PORT_TRIES = 200;
/** Cluster ports that are a part of stored data, which a test opens. */
const PORTS_STORED: ReadonlySet<number> = new Set([28_201, 28_211, 28_221, 28_231, 28_241]);

/**
 * The address on which a port is reserved for its owner. Linux treats every address in 127/8 as local, and no server listens on
 * this one. On other systems nothing is reserved.
 */
export const HELD_AT = '127.99.99.99';

/**
 * Returns a free TCP port on 127.0.0.1, reserved for this process until it exits, even while the server on it is down. It is
 * never an ephemeral port: an outgoing connection could take that, and could even connect to itself while the server is down.
 */
export async function freePort(): Promise<number> {
  for (let i = 0; i < PORT_TRIES; i++) {
    const port = randomInt(PORT_FIRST, PORT_LAST + 1);
    if (PORTS_STORED.has(port)) continue;
    const holder = process.platform === 'linux' ? await listening(port, HELD_AT) : undefined;
    if (process.platform === 'linux' && holder === undefined) continue;
    const server = await listening(port, '127.0.0.1');
    if (server === undefined) {
      holder?.close();
      continue;
    }
    holder?.unref();
    await new Promise<void>((resolve) => server.close(() => resolve()));
    return port;
  }
  throw new Error('no free port was found');
}

/** Lets a server in this process listen on 127.0.0.1, and returns the port that the system chose. */
export async function listenLocally(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // Only a Unix socket has a string as its address.
  return (server.address() as AddressInfo).port;
}

function listening(port: number, host: string): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(port, host, () => resolve(server));
  });
}
