/**
 * The open connections of a listener, so that closing it can immediately close those that carry no request. Node itself counts a
 * fresh connection as busy and does not know those that are still in their TLS handshake.
 */
import type { ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';
import type { ConnectionPool } from './connection-pool.ts';
import type { HttpSocket } from './list-method.ts';

export type Connections = {
  /** Records a new TCP connection. Call it first, before the PROXY header and the TLS handshake are read. */
  accepted(socket: Socket): void;
  /** Records that `socket` carries a request until `response` is closed. */
  busy(socket: Socket, response: ServerResponse): void;
  /** Whether an earlier request on `socket` still waits for its response. */
  owesResponse(socket: HttpSocket): boolean;
  /** Records that `socket` was upgraded from HTTP. `shutDown` asks its owner to close it. */
  upgraded(socket: Socket, shutDown: () => void): void;
  /** Drains: from now on a connection is closed as soon as it carries no request. Resolves when all are closed. */
  end(): Promise<void>;
  /** The TCP connection below `secured`, whose handshake is not done; undefined when there is none. */
  beforeHandshake(secured: Socket): Socket | undefined;
  /** Destroys all connections. */
  destroyAll(): void;
};

/** Tracks the connections of `server`, and registers each with `pool`. `secure` says that the server uses TLS. */
export function trackConnections(server: Server, secure: boolean, pool: ConnectionPool): Connections {
  const accepted = new Set<Socket>();
  const ended = Promise.withResolvers<void>();
  const open = new Map<Socket, number>();
  const handshaking = new Map<string, Socket>();
  const upgraded = new Map<Socket, () => void>();
  let ending = false;
  const key = (socket: Socket): string => `${socket.remoteAddress ?? ''} ${socket.remotePort ?? 0}`;

  const add = (socket: Socket): void => {
    open.set(socket, 0);
    socket.once('close', () => open.delete(socket));
  };
  if (secure) {
    server.on('connection', (socket: Socket) => {
      const name = key(socket);
      pool.admit(socket);
      handshaking.set(name, socket);
      socket.once('close', () => handshaking.delete(name));
    });
    server.on('secureConnection', (socket: Socket) => {
      pool.secured(handshaking.get(key(socket)), socket);
      handshaking.delete(key(socket));
      add(socket);
    });
  } else {
    server.on('connection', (socket: Socket) => {
      pool.admit(socket);
      add(socket);
    });
  }

  return {
    accepted(socket) {
      accepted.add(socket);
      socket.once('close', () => {
        accepted.delete(socket);
        if (ending && accepted.size === 0) ended.resolve();
      });
    },
    busy(socket, response) {
      const earlier = open.get(socket) ?? 0;
      open.set(socket, earlier + 1);
      pool.busy(socket);
      if (earlier === 0 && pool.takeMove()) response.shouldKeepAlive = false;
      response.on('close', () => {
        const requests = (open.get(socket) ?? 1) - 1;
        if (open.has(socket)) open.set(socket, requests);
        if (requests === 0) pool.idle(socket);
        if (ending && requests === 0) socket.destroySoon();
      });
    },
    // A response that has been ended does not count: over TLS, a fast client sends its next request before Node has finished with
    // it.
    owesResponse: (socket) => (open.get(socket) ?? 0) > (socket._httpMessage?.writableEnded ? 1 : 0),
    upgraded(socket, shutDown) {
      open.delete(socket);
      pool.upgraded(socket);
      upgraded.set(socket, shutDown);
      socket.once('close', () => upgraded.delete(socket));
    },
    end() {
      ending = true;
      for (const shutDown of upgraded.values()) shutDown();
      for (const socket of handshaking.values()) socket.destroy();
      for (const [socket, requests] of open) if (requests === 0) socket.destroySoon();
      if (accepted.size === 0) ended.resolve();
      return ended.promise;
    },
    beforeHandshake: (secured) => handshaking.get(key(secured)),
    destroyAll() {
      for (const socket of [...open.keys(), ...accepted]) socket.destroy();
    },
  };
}
