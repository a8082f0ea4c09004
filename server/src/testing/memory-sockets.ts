/** Connections without I/O, for a unit test of the edge that advances its timers. */
import net, { type Server, type Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import type { TestContext } from 'node:test';

/** The two ends of a connection. Each sees the end of its input when the other is destroyed. */
export function socketPair(): readonly [Socket, Socket] {
  const [one, other] = duplexPair({ allowHalfOpen: false });
  return [asSocket(one, other), asSocket(other, one)];
}

function asSocket(end: Duplex, peer: Duplex): Socket {
  end.once('close', () => setImmediate(() => peer.destroy()));
  const ignored = ['setTimeout', 'setNoDelay', 'setKeepAlive', 'ref', 'unref'] satisfies (keyof Socket)[];
  return Object.assign(end, Object.fromEntries(ignored.map((name) => [name, () => end]))) as Duplex as Socket;
}

/** A connection to `server`, which need not listen. */
export function connectTo(server: Server): Socket {
  const [client, accepted] = socketPair();
  server.emit('connection', accepted);
  process.nextTick(() => client.emit('connect'));
  return client;
}

/** Until the test ends, every dialed TCP connection leads to `server`. */
export function dialInMemory(t: TestContext, server: Server): void {
  t.mock.method(net, 'connect', () => connectTo(server));
}
