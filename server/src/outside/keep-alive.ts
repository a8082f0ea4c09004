/**
 * Keeps outgoing connections and TLS contexts for reuse by later calls (docs/decisions/0132-kept-connections.md). Each is cached
 * for one `ConnectionOwner`, which has a tenant and a signal that ends the caching. A route is the origin, the TLS settings and
 * the proxy.
 *
 * Invariants
 *   -    Only the same owner reuses a connection, and only on the same route.
 *   -    Only a request that may be repeated is sent over a kept connection.
 *   -    Nothing is kept beyond the owner's signal, and an idle connection does not keep the process alive.
 */
import { hash } from 'node:crypto';
import type { Agent, ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { isTransientStatus } from '@holdfast/api/retry';
import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import type { Signal } from '@holdfast/core/base/env';
import { SharedCache } from '@holdfast/core/base/shared-cache';
import { Shares } from '@holdfast/core/base/shares';
import { descriptorLimit } from '../process/descriptors.ts';
import type { TlsOptions } from './dial.ts';
import { connectionPool, type Route } from './request.ts';
import { type Trust, tlsOptions } from './trust.ts';

/** The most idle connections in the process. They use its reserved descriptors, so a low descriptor limit allows fewer. */
export const IDLE_MAX: number = Math.min(64, Math.floor(descriptorLimit() / 128));
/** Load balancers commonly drop a connection after 60 s of silence. */
export const IDLE_MS_MAX = 30_000;
/** The maximum age of a connection. A new one resolves the name and verifies the certificate again. */
export const AGE_MS_MAX = 60_000;
/**
 * A kept connection that does not respond for this long may have been dropped silently. It is less than half of the 5 s of an
 * OCSP request.
 */
export const SILENT_MS_MAX = 2000;

const CONTEXTS_BYTES_MAX = 2 * 1024 * 1024;
/** Estimates of OpenSSL's memory: for a context, and for each character of its PEM texts. */
const CONTEXT_BYTES = 32 * 1024;
const BYTES_PER_CHARACTER = 4;

const REQUEST_TIMEOUT = 408;

type OwnerCache = {
  /** By route, the most recently used last. */
  readonly idle: Map<string, Connection[]>;
  readonly contexts: SharedCache<TlsOptions>;
};

const keptUntil = new WeakMap<Signal, OwnerCache>();
const idleShares = new Shares(IDLE_MAX);
const agents = new WeakMap<Signal, Agent>();

/**
 * Returns an agent with a single connection, which is closed when `until` is aborted. It is for consecutive requests that must
 * reach the same server behind a load balancer. The caller does any retries.
 */
export function agentUntil(until: Signal): Agent | undefined {
  if (until.aborted) return undefined;
  if (!agents.has(until)) {
    const agent = connectionPool();
    agent.maxSockets = 1;
    agents.set(until, agent);
    until.addEventListener('abort', () => agent.destroy(), { once: true });
  }
  return agents.get(until);
}

/** Like `tlsOptions`, cached for the owner. Without an owner, nothing is cached. */
export async function cachedTlsOptions(
  trust: Trust | undefined,
  connectionOwner: ConnectionOwner | undefined,
): Promise<TlsOptions> {
  if (connectionOwner === undefined) return tlsOptions(trust);
  const { contexts } = cacheOf(connectionOwner);
  const text = JSON.stringify([connectionOwner.owner, trust]);
  const name = hash('sha256', text);
  const known = contexts.get(name);
  if (known !== undefined) return known;
  const options = await tlsOptions(trust);
  contexts.set(connectionOwner.owner, name, options, CONTEXT_BYTES + BYTES_PER_CHARACTER * text.length);
  return options;
}

/**
 * Sends an idempotent request over a kept connection, on a route with checked addresses. If the connection fails or stays silent,
 * `send` is called once more, for a new connection. The first response wins.
 */
export function overKeptConnection(
  { url, tls, proxy, socketPath }: Route,
  connectionOwner: ConnectionOwner,
  send: (agent: Agent) => ClientRequest,
): Promise<IncomingMessage> {
  const route = hash('sha256', JSON.stringify([connectionOwner.owner, url.origin, tls, proxy, socketPath]));
  const { idle } = cacheOf(connectionOwner);
  const closeIdle = () => {
    for (const connection of idle.get(route) ?? []) connection.close();
  };
  return new Promise((resolve, reject) => {
    const requests: ClientRequest[] = [];
    let isAnswered = false;
    const repeat = () => {
      if (isAnswered || requests.length > 1) return;
      closeIdle();
      attempt(new Connection(route, connectionOwner));
    };
    const attempt = (connection: Connection) => {
      const request = connection.sendRequest(send);
      requests.push(request);
      const silence = setTimeout(() => {
        // Do not reuse a slow connection, or a slow server would get every request twice.
        connection.retire();
        if (request.reusedSocket) repeat();
      }, SILENT_MS_MAX).unref();
      const settle = () => {
        isAnswered = true;
        for (const other of requests) if (other !== request) other.destroy();
      };
      request.on('error', (error) => {
        clearTimeout(silence);
        if (isAnswered) return;
        if (request.reusedSocket && error.name !== 'AbortError') return repeat();
        settle();
        reject(error);
      });
      request.on('response', (response) => {
        clearTimeout(silence);
        // Some servers announce the end of an idle connection with this status.
        if (request.reusedSocket && response.statusCode === REQUEST_TIMEOUT) {
          request.destroy();
          return repeat();
        }
        if (isTransientStatus(response.statusCode ?? 0)) {
          // Behind a load balancer, the retry may then reach another server.
          connection.retire();
          closeIdle();
        }
        settle();
        resolve(response);
      });
    };
    attempt(idle.get(route)?.at(-1) ?? new Connection(route, connectionOwner));
  });
}

/**
 * One kept connection. Each has its own agent, which decides whether the socket can carry another request, and dials if it
 * cannot.
 */
class Connection {
  readonly #agent = connectionPool();
  readonly #route: string;
  readonly #connectionOwner: ConnectionOwner;
  #endMs = performance.now() + AGE_MS_MAX;
  /** Set while it is idle. */
  #leaveIdle: (() => void) | undefined;

  constructor(route: string, connectionOwner: ConnectionOwner) {
    this.#route = route;
    this.#connectionOwner = connectionOwner;
    this.#agent.on('free', (socket: Socket) => this.#keep(socket));
  }

  /** Sends a request on this connection. If `send` throws, as it does for an invalid header, the connection stays idle. */
  sendRequest(send: (agent: Agent) => ClientRequest): ClientRequest {
    const request = send(this.#agent);
    this.#leaveIdle?.();
    return request;
  }

  /** Closes the connection after its current request. */
  retire(): void {
    this.#endMs = 0;
  }

  close(): void {
    this.#leaveIdle?.();
    this.#agent.destroy();
  }

  #keep(socket: Socket): void {
    const { owner, until } = this.#connectionOwner;
    const leftMs = Math.floor(this.#endMs - performance.now());
    const release = leftMs > 0 && !socket.destroyed && !until.aborted && idleShares.take(owner);
    const close = () => this.close();
    if (!release) {
      close();
      return;
    }
    const { idle } = cacheOf(this.#connectionOwner);
    const timer = setTimeout(close, Math.min(IDLE_MS_MAX, leftMs)).unref();
    socket.on('close', close);
    idle.getOrInsert(this.#route, []).push(this);
    this.#leaveIdle = () => {
      this.#leaveIdle = undefined;
      release();
      clearTimeout(timer);
      socket.off('close', close);
      const others = idle.get(this.#route)?.filter((other) => other !== this) ?? [];
      if (others.length > 0) idle.set(this.#route, others);
      else idle.delete(this.#route);
    };
  }
}

function cacheOf({ until }: ConnectionOwner): OwnerCache {
  const known = keptUntil.get(until);
  if (known !== undefined) return known;
  const kept: OwnerCache = { idle: new Map(), contexts: new SharedCache(CONTEXTS_BYTES_MAX) };
  if (until.aborted) return kept;
  const end = () => {
    keptUntil.delete(until);
    for (const connection of [...kept.idle.values()].flat()) connection.close();
  };
  keptUntil.set(until, kept);
  until.addEventListener('abort', end, { once: true });
  return kept;
}
