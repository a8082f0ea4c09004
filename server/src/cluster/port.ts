/**
 * The cluster port: one address with several protocols over mutual TLS 1.3. A caller selects the service by server name and the
 * protocol by ALPN. Each name has its own certificates.
 *
 * Invariants
 *   -    A socket reaches only the service that the caller named, in that service's protocol, with a certificate that the
 *        CA of that service signed.
 *   -    The addresses are bound only while at least one service is served.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import {
  createSecureContext,
  createServer as createTlsServer,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import { CONNECT_MS_MAX, HANDSHAKES_MAX } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import { type Listener, materialFor, type TlsMaterial } from '@holdfast/core/replication/link/network';
import { caHint, credentials, reasonOf, sameMaterial } from './credentials.ts';

export type BindAddress = { readonly host: string; readonly port: number };

export type Service = {
  /** The server name that its callers send. It is not a real host name, so it reveals nothing. */
  readonly name: string;
  /** Whether callers that send no server name reach it, too. */
  readonly unnamed?: boolean;
  readonly alpn: string;
  /** Its connections stay open after it is closed, until their callers end them. It must then refuse requests on them. */
  readonly keepsConnections?: boolean;
  /** Returns the service's certificate, key and CA. Called for each connection. Undefined refuses the connection. */
  readonly material: () => TlsMaterial | undefined;
  /** Takes ownership of the socket. `certificate` is the caller's authenticated certificate, in DER. */
  readonly accept: (socket: TLSSocket, certificate: Bytes) => void;
};

export type ClusterPort = {
  /**
   * Serves all of `services` until the result is closed, which closes their connections. Rejects with Fault when an address
   * cannot be bound.
   */
  serve(services: readonly Service[]): Promise<Listener>;
};

type Served = Service & { readonly sockets: Set<Socket>; contexts?: readonly [TlsMaterial, SecureContext][] };

/**
 * Listens on `binds`, and holds at most `handshakesMax` connections that have not presented a certificate. `multiplier` scales
 * the handshake timeout.
 */
export function clusterPort(
  binds: readonly BindAddress[],
  log: Log,
  handshakesMax: number = HANDSHAKES_MAX,
  multiplier = 1,
): ClusterPort {
  const served = new Map<string, Served>();
  /** Connections that have not presented a certificate yet, oldest first. */
  const handshaking = new Map<string, Socket>();
  const kept = new Set<Socket>();
  let servers: Promise<readonly Server[]> | undefined;

  const serviceNamed = (name: string | undefined): Served | undefined =>
    name ? served.get(name) : [...served.values()].find(({ unnamed }) => unnamed);

  /**
   * The ALPN protocols that each client has offered. SNICallback can read them, because in TLS 1.3 OpenSSL handles ALPN before it
   * asks for the certificate.
   */
  const offered = new WeakMap<object, readonly string[]>();
  const tls = createTlsServer({
    SNICallback(name, done) {
      const context = contextOf(served.get(name), offered.get(this) ?? []);
      if (context === undefined) done(new Error('unknown server name'));
      else done(null, context);
    },
    ALPNCallback({ servername, protocols }) {
      offered.set(this, protocols);
      const alpn = serviceNamed(servername)?.alpn;
      return protocols.find((protocol) => protocol === alpn);
    },
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: 'TLSv1.3',
    handshakeTimeout: CONNECT_MS_MAX * multiplier,
  });

  tls.on('secureConnection', (socket) => {
    handshaking.delete(nameOf(socket));
    const service = serviceNamed(requestedServerName(socket));
    const certificate = socket.getPeerX509Certificate();
    if (
      service === undefined ||
      service.material() === undefined ||
      certificate === undefined ||
      !socket.authorized ||
      socket.alpnProtocol !== service.alpn
    ) {
      socket.destroy();
      return;
    }
    const sockets = service.keepsConnections ? kept : service.sockets;
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    if (service.keepsConnections) socket.unref();
    service.accept(socket, new Uint8Array(certificate.raw));
  });
  tls.on('tlsClientError', (error, socket) => {
    log.write('debug', 'a handshake on the cluster port was refused', {
      address: socket.remoteAddress ?? 'unknown',
      reason: reasonOf(error),
    });
    socket.destroy();
  });

  let defaultMaterial: TlsMaterial | undefined;
  /** Sets the default certificate, for callers that send no server name. Node calls SNICallback only for callers that send one. */
  const setDefaultCertificate = (): void => {
    const material = serviceNamed(undefined)?.material();
    if (material === undefined || (defaultMaterial !== undefined && sameMaterial(material, defaultMaterial)))
      return;
    defaultMaterial = material;
    tls.setSecureContext({ ...credentials(material), minVersion: 'TLSv1.3' });
  };

  const connected = (socket: Socket): void => {
    // Without a listener a reset during the handshake would be an uncaught error.
    socket.on('error', () => socket.destroy());
    if (![...served.values()].some((service) => service.material() !== undefined)) {
      socket.destroy();
      return;
    }
    setDefaultCertificate();
    // Drop the oldest. Refusing the newest would let anyone keep all callers out with idle connections.
    const [oldest] = handshaking.values();
    if (handshaking.size >= handshakesMax) oldest?.destroy();
    const name = nameOf(socket);
    handshaking.set(name, socket);
    socket.once('close', () => {
      if (handshaking.get(name) === socket) handshaking.delete(name);
    });
    tls.emit('connection', socket);
  };

  const release = async (): Promise<void> => {
    const open = servers;
    if (served.size > 0 || open === undefined) return;
    servers = undefined;
    for (const socket of handshaking.values()) socket.destroy();
    // The addresses are released immediately, but a server emits 'close' only after its last connection has ended.
    const closing = (await open).map(closed);
    if (kept.size === 0) await Promise.all(closing);
  };

  return {
    async serve(services) {
      const own: readonly Served[] = services.map((service) => ({ ...service, sockets: new Set() }));
      for (const service of own) served.set(service.name, service);
      const close = async (): Promise<void> => {
        for (const service of own) {
          if (served.get(service.name) === service) served.delete(service.name);
          for (const socket of service.sockets) socket.destroy();
        }
        await release();
      };
      try {
        servers ??= bindAll(binds, connected);
        await servers;
      } catch (error) {
        servers = undefined;
        await close();
        throw error;
      }
      return { close };
    },
  };
}

/**
 * Returns the TLS context for a caller. If the caller's ALPN list names a former (`retired`) CA of the service, it gets the
 * certificate from that CA.
 */
function contextOf(service: Served | undefined, protocols: readonly string[]): SecureContext | undefined {
  const all = service?.material();
  if (service === undefined || all === undefined) return undefined;
  const material = materialFor(all, (authority) => protocols.includes(caHint(authority)));
  const { contexts = [] } = service;
  const [, context] = contexts.find(([known]) => sameMaterial(known, material)) ?? [];
  if (context !== undefined) return context;
  const created = createSecureContext({ ...credentials(material), minVersion: 'TLSv1.3' });
  service.contexts = [[material, created], ...contexts.slice(0, all.retired?.length ?? 0)];
  return created;
}

/** The server name that a client sent. Node's types declare it only for client sockets. */
function requestedServerName(socket: TLSSocket): string | undefined {
  const { servername }: { readonly servername?: unknown } = socket as { readonly servername?: unknown };
  return typeof servername === 'string' ? servername : undefined;
}

/** Identifies a connection. It is the same for a TCP socket and for the TLS socket on top of it. */
function nameOf(socket: Socket): string {
  return `${socket.remoteAddress ?? ''} ${socket.remotePort ?? 0}`;
}

async function bindAll(
  binds: readonly BindAddress[],
  connected: (socket: Socket) => void,
): Promise<readonly Server[]> {
  const servers: Server[] = [];
  try {
    for (const { host, port } of binds) {
      const server = createServer(connected);
      await bind(server, host, port);
      servers.push(server);
    }
    return servers;
  } catch (error) {
    for (const bound of servers) bound.close();
    throw error;
  }
}

async function bind(server: Server, host: string, port: number): Promise<void> {
  await once(server.listen({ host, port }), 'listening').catch((error: Error) => {
    throw new Fault(`cluster port ${host}:${port}: ${reasonOf(error)}`, error);
  });
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
