/**
 * The sending side of request forwarding: a standby node sends a request to the active node, or a former primary to its
 * successor, the new primary. Event subscriptions share one connection, on which each has a channel.
 *
 * Invariants
 *   -    A request runs at most once. It is retried or redirected only if it certainly did not run: no connection was
 *        established, or the other node refused it as misdirected or never asked for its body.
 *   -    A large body is sent only after the active node asked for it (`100 Continue`).
 */
import { createHash, X509Certificate } from 'node:crypto';
import { Agent, type ClientRequest, type IncomingMessage, request as open } from 'node:http';
import { type ConnectionOptions, connect, type PeerCertificate, TLSSocket } from 'node:tls';
import { FREE_BYTES } from '@holdfast/core/base/charge';
import type { Log } from '@holdfast/core/base/env';
import { FairQueue } from '@holdfast/core/base/fair-queue';
import { Refusal } from '@holdfast/core/base/refusal';
import { type Owner, ownerOfPath } from '@holdfast/core/base/shares';
import type { ForwardTarget } from '@holdfast/core/requests/kernel/answer';
import { caHint, clusterTls, reasonOf, sameMaterial } from '../cluster/credentials.ts';
import { headersFor, type ResponseHeaders } from '../config/response-headers.ts';
import { racingLookup } from '../outside/dial.ts';
import { hostAndPortOf } from '../outside/proxy.ts';
import { FILE_SILENCE_MS_MAX } from '../snapshot/upload.ts';
import { Channel, Channels } from './channels.ts';
import {
  ACTIVE_NAME,
  ALPN_REQUESTS,
  CHANNELS_PROTOCOL,
  CLOSE_HEADER,
  FORWARDED_HEAD_BYTES_MAX,
  MISDIRECTED,
  NODE_NAME,
  ORIGIN_HEADER,
  SUCCESSOR_REQUESTS_NAME,
} from './forward-protocol.ts';
import type { HttpRequest, HttpResponse } from './messages.ts';
import { Reachability } from './reachability.ts';
import { API_PREFIX, takesBody } from './read-request.ts';

/** The node that a request is forwarded to, with the TLS material to reach it. */
export type ForwardDestination = Extract<ForwardTarget, { readonly kind: 'forward' }> & {
  /** For another cluster: the SHA-256 of the public key info that it must present, in hex. */
  readonly pin?: string;
};

export type Outgoing = {
  readonly request: HttpRequest;
  /** The client's response. The forwarded request is aborted if the client disconnects. */
  readonly response: HttpResponse;
  /** The value of the origin header, from `writeOrigin`. */
  readonly origin: string;
  /** The chroot namespace of the client's listener. */
  readonly chroot?: string | undefined;
  /** Undefined for a body that is streamed. */
  readonly body: Uint8Array | undefined;
  /** The handshake of an event subscription. */
  readonly subscribes?: boolean | undefined;
  /** Whether the destination is still the active node. Called only when a response is slow. */
  readonly isCurrent: () => Promise<boolean>;
};

export type Forwarder = {
  /**
   * Forwards a request, and resolves with the response before its body is read. Undefined means that the request did not run and
   * can be sent again. Otherwise a failure throws Refusal: 503 if the request had no effect, 502 if it may have run.
   */
  send(destination: ForwardDestination, outgoing: Outgoing): Promise<IncomingMessage | undefined>;
  /** Whether connections to `destination` have failed for a while, so that clients should be redirected to it instead. */
  isCutOff(destination: ForwardDestination): boolean;
  /** `performance_multiplier`, which scales the duration of a takeover and so every wait for the active node. */
  readonly multiplier: number;
};

/** The connections to one node. */
type Route = {
  readonly destination: ForwardDestination;
  readonly agent: Agent;
  readonly connectMsMax: number;
  /** The connection that all subscriptions share, while it is open or being opened. */
  channels?: Promise<Channels | 'failed'> | undefined;
};

/**
 * The most requests that one standby node forwards concurrently. More wait in a fair queue. One that takes longer than
 * CHECK_INTERVAL_MS no longer counts: the active node limits those by tenant.
 */
const CONNECTIONS_MAX = 512;
/** Subscriptions that are being opened. After a takeover all come at once, and other requests must not queue behind them. */
const SUBSCRIBING_MAX = 16;
/**
 * Connections that are being opened. Hundreds of TLS handshakes at once would all time out on a busy node, and begin again. A
 * request that has waited often finds an idle connection instead.
 */
export const CONNECTING_MAX = 16;
/** The idle timeout of a connection, ms. */
const IDLE_MS = 60_000;
/** The idle time before the first TCP keepalive probe, as in Node's agent. */
const PROBE_MS = 1_000;
const CONNECT_MS_MAX = 2_000;
/** A node that has accepted the connection is reachable, and may only be busy. So its handshake gets this many times as long. */
const HANDSHAKE_FACTOR = 2.5;
/** The interval between checks that the node that owes a response is still the active one, ms. */
const CHECK_INTERVAL_MS = 1_000;

/** Creates a forwarder. It keeps connections to the most recent destination, and queues requests fairly among tenants. */
export function createForwarder(log: Log, multiplier = 1): Forwarder {
  let known: Route | undefined;
  const connectMsMax = CONNECT_MS_MAX * multiplier;
  const reachability = new Reachability(log, () => performance.now() / multiplier);
  const queue = new FairQueue(CONNECTIONS_MAX);
  const subscribing = new FairQueue(SUBSCRIBING_MAX);
  const connecting = new FairQueue(CONNECTING_MAX);

  const routeTo = (destination: ForwardDestination): Route => {
    if (
      known !== undefined &&
      known.destination.to.clusterAddress === destination.to.clusterAddress &&
      known.destination.isForNode === destination.isForNode &&
      sameMaterial(known.destination.material, destination.material)
    ) {
      return known;
    }
    for (const sockets of Object.values(known?.agent.freeSockets ?? {})) {
      for (const socket of sockets ?? []) socket.destroy();
    }
    known = { destination, agent: agentOf(destination, connectMsMax), connectMsMax };
    return known;
  };

  /** Requests that were queued for a node that is gone must not each wait for a connection to it. */
  const isGone = async ({ destination }: Route, outgoing: Outgoing): Promise<boolean> =>
    reachability.isCutOff(destination.to.clusterAddress) || !(await outgoing.isCurrent());

  const send = (route: Route, outgoing: Outgoing, channels?: Channels): ReturnType<Forwarder['send']> =>
    queue.run(tenantOf(outgoing), (releaseSlot) => {
      const start = (onConnected?: () => void) => {
        if (outgoing.response.destroyed) return Promise.reject(new Refusal(503, 'the request was cancelled'));
        if (channels?.isClosed()) return Promise.resolve(undefined);
        const attempted = reachability.attempt(route.destination.to.clusterAddress);
        const connected = (reason: string | undefined) => {
          attempted(reason);
          onConnected?.();
        };
        return exchange(route, channels, outgoing, connected, releaseSlot);
      };
      if (channels !== undefined || Object.keys(route.agent.freeSockets).length > 0) return start();
      const waits = connecting.isFull;
      return connecting.run(tenantOf(outgoing), async (onConnected) =>
        waits && (await isGone(route, outgoing)) ? undefined : start(onConnected),
      );
    });

  return {
    multiplier,
    send(destination, outgoing) {
      const route = routeTo(destination);
      if (!outgoing.subscribes) return send(route, outgoing);
      return subscribing.run(tenantOf(outgoing), async (releaseSlot) => {
        // Give up the place in the queue after a while, so that a request that the active node is slow to answer does not delay
        // the others.
        setTimeout(releaseSlot, CHECK_INTERVAL_MS).unref();
        if (await isGone(route, outgoing)) return undefined;
        route.channels ??= openChannels(route, reachability.attempt(destination.to.clusterAddress));
        const channels = await route.channels;
        return channels === 'failed' ? undefined : send(route, outgoing, channels);
      });
    },
    isCutOff: ({ to }) => reachability.isCutOff(to.clusterAddress),
  };
}

/**
 * Returns the tenant (namespace or mount) of a request, for fair queueing. A standby node reads no mount table, so it takes the
 * tenant from the start of the chroot, namespace header and path.
 */
function tenantOf({ request: { headers, url = '' }, chroot = '' }: Outgoing): Owner {
  const namespace = String(headers['x-vault-namespace'] ?? '').replace(/\/?$/, '/');
  return ownerOfPath(chroot + (namespace === '/' ? '' : namespace) + url.slice(API_PREFIX.length));
}

/**
 * An agent whose connections all use TLS to `destination`. Node's HTTPS agent would copy and compare the TLS options for each
 * request.
 */
function agentOf({ material, pin, to, isForNode }: ForwardDestination, connectMsMax: number): Agent {
  const address = hostAndPortOf(new URL(to.clusterAddress));
  const options: ConnectionOptions = {
    ...address,
    timeout: IDLE_MS,
    lookup: racingLookup(address.port, { msMax: connectMsMax }),
    // One TLS context for all connections: parsing the certificates again costs more than a handshake.
    ...clusterTls(material),
    ALPNProtocols: [ALPN_REQUESTS, caHint(material.authority)],
    servername: pin !== undefined ? SUCCESSOR_REQUESTS_NAME : isForNode ? NODE_NAME : ACTIVE_NAME,
    // The server name only selects the service. The CA of a cluster's nodes signs nothing else, but that of a replication set
    // signs every secondary, so the key is pinned.
    checkServerIdentity: (_name, shown) =>
      pin === undefined || pinOf(shown) === pin
        ? undefined
        : new Error('it does not hold the key of the primary'),
  };
  const agent = new Agent({ keepAlive: true, maxFreeSockets: CONNECTIONS_MAX, timeout: IDLE_MS });
  agent.createConnection = () => connect(options).setNoDelay().setKeepAlive(true, PROBE_MS);
  return agent;
}

function pinOf({ raw }: PeerCertificate): string {
  const key = new X509Certificate(raw).publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).digest('hex');
}

function openChannels(
  route: Route,
  connected: (reason: string | undefined) => void,
): NonNullable<Route['channels']> {
  const { agent, connectMsMax } = route;
  return new Promise((resolve) => {
    const sent = open({
      agent,
      headers: { connection: 'upgrade', upgrade: CHANNELS_PROTOCOL },
    });
    const late = setTimeout(() => sent.destroy(), (2 + HANDSHAKE_FACTOR) * connectMsMax);
    const forget = (): void => {
      route.channels = undefined;
    };
    let isOpen = false;
    whenConnected(sent, connectMsMax, () => {
      isOpen = true;
      connected(undefined);
    });
    sent.on('error', (error) => isOpen || connected(reasonOf(error)));
    sent.once('response', (answer) => answer.resume());
    sent.once('upgrade', (_answer, socket, early) => {
      sent.off('close', forget);
      resolve(new Channels(socket.once('close', forget), early));
    });
    sent.once('close', forget).once('close', () => {
      clearTimeout(late);
      resolve('failed');
    });
    sent.end();
  });
}

function exchange(
  { agent, connectMsMax }: Route,
  channels: Channels | undefined,
  outgoing: Outgoing,
  connected: (reason: string | undefined) => void,
  onSlowResponse: () => void,
): Promise<IncomingMessage | undefined> {
  const { request, response, body } = outgoing;
  return new Promise((resolve, reject) => {
    const sent = open({
      ...(channels === undefined ? { agent } : { createConnection: () => channels.open() }),
      method: onTheWire(request.method ?? ''),
      path: request.url,
      headers: headersOf(outgoing),
      maxHeaderSize: FORWARDED_HEAD_BYTES_MAX,
    });
    let isOpen = false;
    /** Whether the complete request may have reached the other node. */
    let arrived = false;
    let bodyRequested = false;
    const clientGone = (): void => {
      sent.destroy();
    };
    const checkTimer = setInterval(() => {
      if (isOpen) onSlowResponse();
      outgoing.isCurrent().then(
        (current) => current || sent.destroy(),
        () => sent.destroy(),
      );
    }, CHECK_INTERVAL_MS);
    const settle = (): void => {
      clearInterval(checkTimer);
    };
    const notRun = (): void => {
      settle();
      response.off('close', clientGone);
      if (!bodyRequested) resolve(undefined);
      else
        reject(new Refusal(503, 'the active node changed before it received the whole request: try again'));
    };

    response.once('close', clientGone);
    whenConnected(sent, connectMsMax, () => {
      connected(undefined);
      isOpen = true;
      arrived = body !== undefined;
    });
    sent.on('continue', () => {
      if (body !== undefined) return;
      bodyRequested = true;
      request.pipe(sent);
      request.once('end', () => {
        arrived = true;
      });
    });
    sent.on('response', (answer) => {
      request.unpipe(sent);
      // A connection with a partly sent request cannot be reused.
      answer.once('close', () => sent.writableEnded || sent.destroy());
      if (answer.statusCode !== MISDIRECTED) {
        settle();
        resolve(answer);
        return;
      }
      answer.resume();
      notRun();
    });
    sent.on('error', (error) => {
      if (!isOpen && !response.destroyed) connected(reasonOf(error));
      if (!arrived) {
        notRun();
        return;
      }
      settle();
      reject(lost(request.method ?? ''));
    });
    if (body === undefined) sent.flushHeaders();
    else sent.end(body);
  });
}

/** Calls `connected` once bytes can reach the other side, and aborts a connection that is not established in time. */
function whenConnected(sent: ClientRequest, msMax: number, connected: () => void): void {
  sent.on('socket', (socket) => {
    if (socket instanceof Channel || (socket instanceof TLSSocket && socket.authorized)) {
      connected();
      return;
    }
    const giveUp = () => socket.destroy(new Error('timed out'));
    let late = setTimeout(giveUp, msMax);
    socket.once('connect', () => {
      clearTimeout(late);
      late = setTimeout(giveUp, HANDSHAKE_FACTOR * msMax);
    });
    socket.once('close', () => clearTimeout(late));
    socket.once('secureConnect', () => {
      clearTimeout(late);
      connected();
    });
  });
}

const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'LIST', 'SCAN']);

function lost(method: string): Refusal {
  return READS.has(method)
    ? new Refusal(503, 'the active node went away before it responded: try again')
    : new Refusal(
        502,
        'the active node went away before it responded: the request may have been carried out',
      );
}

/** Methods that Node's parser knows and handles normally. The origin header has the real method. */
const WIRE_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']);

function onTheWire(method: string): string {
  return WIRE_METHODS.has(method) ? method : 'GET';
}

/** Hop-by-hop headers (RFC 9110, 7.6.1), and those that are set again. */
const NOT_FORWARDED: ReadonlySet<string> = new Set([
  'connection',
  'content-length',
  'expect',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  CLOSE_HEADER,
  ORIGIN_HEADER,
]);

function headersOf({ request, origin, body }: Outgoing): string[] {
  const headers: string[] = [ORIGIN_HEADER, origin];
  for (let at = 0; at + 1 < request.rawHeaders.length; at += 2) {
    const [name = '', value = ''] = request.rawHeaders.slice(at, at + 2);
    if (!NOT_FORWARDED.has(name.toLowerCase())) headers.push(name, value);
  }
  if (request.headers.host === undefined) headers.push('Host', ACTIVE_NAME);
  if (body !== undefined) {
    if (body.length > 0 || takesBody(request.method ?? '')) {
      headers.push('Content-Length', String(body.length));
    }
    return headers;
  }
  const length = request.headers['content-length'];
  headers.push('Expect', '100-continue');
  headers.push(...(length === undefined ? ['Transfer-Encoding', 'chunked'] : ['Content-Length', length]));
  return headers;
}

/** Relays the active node's response as fast as the client reads it. `custom` has the headers that this node's listener adds. */
export async function relay(
  answer: IncomingMessage,
  response: HttpResponse,
  custom: ResponseHeaders,
  close: boolean,
): Promise<void> {
  const { rawHeaders, statusCode = 502 } = answer;
  const own = new Map(headersFor(custom, statusCode));
  if (close) own.set('Connection', 'close');
  const headers: string[] = [];
  for (let at = 0; at + 1 < rawHeaders.length; at += 2) {
    const [name = '', value = ''] = rawHeaders.slice(at, at + 2);
    const lower = name.toLowerCase();
    if (own.has(lower)) continue;
    if (lower === 'content-length' || !NOT_FORWARDED.has(lower)) headers.push(name, value);
  }
  response.writeHead(statusCode, undefined, [...headers, ...[...own].flat()]);
  // A response without a length may be a log stream that is silent for long, so send its headers now.
  if (answer.headers['content-length'] === undefined) response.flushHeaders();
  // The active node aborts a stalled download too, but its close waits behind the data that this node does not read.
  if (Number(answer.headers['content-length']) > FREE_BYTES) response.setTimeout(FILE_SILENCE_MS_MAX);
  if (answer.complete && !answer.destroyed) {
    // Most responses arrive in one piece, and need no pipe.
    const body = answer.read(answer.readableLength);
    // This frees the connection before the response's close would destroy it.
    answer.read();
    response.end(body ?? undefined);
    return;
  }
  await new Promise<void>((resolve) => {
    // Destroy the connection after a partial response, so that the client sees that it is incomplete.
    const cut = (): void => {
      response.destroy();
      resolve();
    };
    if (answer.destroyed) return cut();
    answer.once('end', resolve).once('error', cut);
    answer.pipe(response);
  });
}
