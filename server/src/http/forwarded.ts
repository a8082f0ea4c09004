/**
 * The receiving side of request forwarding: requests that standby nodes, or a former primary, send over the cluster port. The
 * origin header of each identifies the client, and gives the rules of the listener that received it. A node that accepts no
 * request from the sender responds with MISDIRECTED, so that it is sent elsewhere.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Bytes } from '@holdfast/core/base/bytes';
import { NODE_ECHO_MS } from '@holdfast/core/base/limits';
import type { RequestHandler } from '@holdfast/core/requests/kernel/answer';
import type { Service } from '../cluster/port.ts';
import { Channel, Channels } from './channels.ts';
import {
  ACTIVE_NAME,
  ALPN_REQUESTS,
  CHANNELS_PROTOCOL,
  FORWARDED_HEAD_BYTES_MAX,
  type Ingress,
  MISDIRECTED,
  NODE_NAME,
  NODE_PATH,
  ORIGIN_HEADER,
  readOrigin,
  SUCCESSOR_REQUESTS_NAME,
} from './forward-protocol.ts';
import type { Front } from './front.ts';
import { lingerAfterEarlyResponse } from './linger.ts';

/**
 * How long a connection outlasts its certificate, which is replaced with the root key, ms. Standby nodes read the new one at their
 * next heartbeat, and their busy connections need not wait for that.
 */
export const RETIRED_CERTIFICATE_MS_MAX: number = 3 * NODE_ECHO_MS;

/** The cluster port service through which the active node receives requests from its standby nodes. */
export function forwardedRequests(front: Front, handler: () => RequestHandler | undefined): Service {
  return fromOwnCluster(front, ACTIVE_NAME, () => handler()?.forwardedBy?.());
}

/** The service through which any unsealed node receives the doctor's request, from the node that the doctor can reach. */
export function nodeRequests(front: Front, handler: () => RequestHandler | undefined): Service {
  return fromOwnCluster(front, NODE_NAME, () => handler()?.nodeMaterial?.(), NODE_PATH);
}

function fromOwnCluster(
  front: Front,
  name: string,
  material: Service['material'],
  onlyPath?: string,
): Service {
  const callers = new WeakMap<object, { readonly certificate: Bytes; validUntil: number }>();
  const server = serverOf(front, async (socket, url) => {
    if (onlyPath !== undefined && url !== onlyPath) return undefined;
    const [current, caller, now] = [material(), callers.get(socket), performance.now()];
    if (current === undefined || caller === undefined) return undefined;
    if (Buffer.compare(caller.certificate, current.identity.certificate) === 0)
      caller.validUntil = now + RETIRED_CERTIFICATE_MS_MAX;
    return now < caller.validUntil ? {} : undefined;
  });
  return {
    name,
    alpn: ALPN_REQUESTS,
    material,
    accept(socket, certificate) {
      callers.set(socket, { certificate, validUntil: 0 });
      server.emit('connection', socket);
    },
  };
}

/**
 * The service for requests from a former primary. It runs beside replication, under the replication set's CA, while this cluster
 * is the primary.
 */
export function predecessorRequests(
  front: Front,
  handler: () => RequestHandler | undefined,
): Omit<Service, 'material'> {
  const certificates = new WeakMap<object, Bytes>();
  const server = serverOf(front, async (socket) => {
    const certificate = certificates.get(socket);
    const isKnown = certificate !== undefined && (await handler()?.isPredecessor?.(certificate));
    return isKnown ? { fromPredecessor: true } : undefined;
  });
  return {
    name: SUCCESSOR_REQUESTS_NAME,
    alpn: ALPN_REQUESTS,
    // Keep connections open when the service closes, because a failback ends the primary role while responses are in flight.
    keepsConnections: true,
    accept(socket, certificate) {
      certificates.set(socket, certificate);
      server.emit('connection', socket);
    },
  };
}

/** Creates the HTTP server. `admit` identifies the sender, or returns undefined if this node accepts no request from it. */
function serverOf(
  front: Front,
  admit: (socket: Socket, url: string | undefined) => Promise<Pick<Ingress, 'fromPredecessor'> | undefined>,
): Server {
  const server = createServer({
    maxHeaderSize: FORWARDED_HEAD_BYTES_MAX,
    // The standby node closes idle connections. If this side did, a request could race with the close.
    keepAliveTimeout: 0,
    // The standby node has its own timeout for clients, and only standby nodes connect here.
    headersTimeout: 0,
    requestTimeout: 0,
    noDelay: true,
    requireHostHeader: false,
  });
  server.maxHeadersCount = 0;

  // A node that is being sealed cannot identify the sender.
  const senderOf = ({ socket, url }: IncomingMessage) =>
    admit(socket instanceof Channel ? socket.carrier : socket, url).catch(() => undefined);

  const take = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    lingerAfterEarlyResponse(request, response);
    const origin = readOrigin(request.headersDistinct[ORIGIN_HEADER]?.[0]);
    const sender = origin && (await senderOf(request));
    if (response.destroyed) return;
    if (origin === undefined || sender === undefined) {
      // The sender must not reuse a connection that ends with this response.
      if (!request.complete) response.shouldKeepAlive = false;
      response.writeHead(origin === undefined ? 400 : MISDIRECTED).end();
      return;
    }
    request.method = origin.method;
    // Event frames carry their own lengths and a close frame, so they need no chunked encoding, which would cost three more
    // writes each.
    if (origin.ingress.webSocket) response.useChunkedEncodingByDefault = false;
    if (request.headers.expect !== undefined) response.writeContinue();
    front.serve(request, response, origin.rules, { ...origin.ingress, ...sender });
  };
  server.on('request', take);
  server.on('checkContinue', take);
  server.on('upgrade', async (request: IncomingMessage, socket: Socket, early: Buffer) => {
    // Node has removed its own error listener.
    socket.on('error', () => socket.destroy());
    const isAsked = request.headers.upgrade === CHANNELS_PROTOCOL && !(socket instanceof Channel);
    if (!isAsked || (await senderOf(request)) === undefined || socket.destroyed) return void socket.destroy();
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: ${CHANNELS_PROTOCOL}\r\n\r\n`,
    );
    new Channels(socket, early, (channel) => server.emit('connection', channel));
  });
  return server;
}
