/**
 * Connections that come through a proxy with the PROXY protocol. The header is removed before TLS and HTTP see the first byte,
 * and the client address in it becomes the address of the connection.
 *
 * Invariants
 *   -    Only an authorized proxy can give a connection an address other than its own.
 *   -    A connection that never sends a complete header, or fails while it does, is closed.
 */
import { type Server, Socket } from 'node:net';
import type { Clock, Log, Metrics } from '@holdfast/core/base/env';
import { addressIn } from '../config/address.ts';
import type { ProxyProtocolConfig } from '../config/proxy-protocol.ts';
import { type Peer, readProxyHeader } from './proxy-header.ts';

/** The remote address of a socket, or of a stream that wraps one. */
type RemoteEnd = { readonly remoteAddress?: string | undefined; readonly remotePort?: number | undefined };

export type ProxiedConnections = {
  /** The client of the connection below `end`, with or without TLS. */
  client(end: RemoteEnd): Peer;
};

/** The gauge of when each proxy that is authorized by its exact address last connected, in seconds since 1970. */
export const PROXY_CONTACT = 'holdfast.listener.proxy_contact_time';

/** The time limit for the header, as in Vault. */
const HEADER_MS_MAX = 10_000;
/** The interval between log lines about refused connections, ms. A load balancer retries every second. */
const LOG_INTERVAL_MS = 60_000;

/**
 * Strips PROXY headers. To be called before anything else listens to the connections of `server`. `rules` is called for each of
 * them.
 */
export function unwrapProxied(
  server: Server,
  rules: () => ProxyProtocolConfig | undefined,
  deps: { readonly log: Log; readonly clock: Clock; readonly metrics?: Pick<Metrics, 'gauge'> },
): ProxiedConnections {
  /** Keyed by the real remote address, because the TLS socket is a different object from the one below it. */
  const clients = new Map<string, Peer>();
  const listeners = server.listeners('connection');
  let lastWarnedAt = Number.NEGATIVE_INFINITY;

  const refuse = (socket: Socket, problem: string): void => {
    const now = deps.clock.monotonic();
    if (now - lastWarnedAt >= LOG_INTERVAL_MS) {
      lastWarnedAt = now;
      deps.log.write('warn', problem, { client: socket.remoteAddress ?? '' });
    }
    socket.destroy();
  };

  server.removeAllListeners('connection');
  server.on('connection', (socket: unknown) => {
    const proceed = (): void => {
      for (const listener of listeners) Reflect.apply(listener, server, [socket]);
    };
    const { authorized, proxies, others } = rules() ?? {};
    if (others === undefined || !(socket instanceof Socket)) return proceed();
    const proxy = socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
    if (proxies?.includes(proxy)) deps.metrics?.gauge(PROXY_CONTACT, deps.clock.now() / 1000, { proxy });
    const isTrusted = authorized === undefined || addressIn(authorized, socket.remoteAddress ?? '');
    if (!isTrusted && others === 'refused') {
      refuse(socket, 'refused a connection from an address that is not in proxy_protocol_authorized_addrs');
      return;
    }
    takeHeader(socket, (client) => {
      if (client === 'malformed') return refuse(socket, 'refused a connection with a malformed PROXY header');
      if (client !== undefined && isTrusted) {
        const name = endName(socket);
        clients.set(name, client);
        socket.once('close', () => clients.delete(name));
      }
      proceed();
    });
  });
  return {
    client: (end) =>
      (clients.size === 0 ? undefined : clients.get(endName(end))) ?? {
        address: end.remoteAddress ?? '',
        port: end.remotePort ?? 0,
      },
  };
}

function endName({ remoteAddress = '', remotePort = 0 }: RemoteEnd): string {
  return `${remoteAddress} ${remotePort}`;
}

/** Reads the header from `socket`, leaves all later bytes unread, and reports the client if the header names one. */
function takeHeader(socket: Socket, done: (client: Peer | 'malformed' | undefined) => void): void {
  let held = Buffer.alloc(0);
  const end = (): void => {
    socket.destroy();
  };
  const late = setTimeout(end, HEADER_MS_MAX);
  const read = (): void => {
    const chunk: unknown = socket.read();
    if (!(chunk instanceof Buffer)) return;
    held = Buffer.concat([held, chunk]);
    const header = readProxyHeader(held);
    if (header.kind === 'partial') return;
    release();
    const rest = header.kind === 'present' ? held.subarray(header.length) : held;
    if (rest.length > 0) socket.unshift(rest);
    done(header.kind === 'present' ? header.client : header.kind === 'malformed' ? 'malformed' : undefined);
  };
  const release = (): void => {
    clearTimeout(late);
    socket.off('readable', read).off('end', end).off('error', end).off('close', release);
  };
  socket.on('readable', read).on('end', end).on('error', end).on('close', release);
}
