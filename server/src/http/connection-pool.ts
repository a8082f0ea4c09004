/**
 * Limits the connections of all listeners together, so that they never use the descriptors that storage, audit and replication
 * need. When the pool is full, a new connection evicts an unused one, or one of the caller that has the most. Otherwise one client
 * could keep everyone else out.
 */
import type { Socket } from 'node:net';
import type { Clock, Log } from '@holdfast/core/base/env';
import { Shares } from '@holdfast/core/base/shares';
import type { HttpSocket } from './list-method.ts';

/** How long a used connection is safe from eviction, because clients reuse it, ms. */
const IDLE_MS = 10_000;
/** How long a request that waits for its client is safe from eviction, ms. */
const STALLED_MS = 2000;
/** The part of a full pool that connections without a request may take from those in use, so that a handshake has time to end. */
const SILENT_FRACTION = 1 / 4;
/** A caller with at most this many connections loses none that is in use. */
const KEPT_PER_CALLER = 16;
/** How long the choice of the caller with the most connections holds, ms. */
const LARGEST_MS = 100;
/** The interval between log lines about a full pool, ms. */
const LOG_INTERVAL_MS = 60_000;

export class ConnectionPool {
  readonly #max: number;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #open = new Set<Socket>();
  /** Connections without a request so far, oldest first, with the monotonic time of their arrival. */
  readonly #silent = new Map<Socket, number>();
  /** Connections between two requests, longest idle first, with the monotonic time of their last request. */
  readonly #idle = new Map<Socket, number>();
  /** Connections that carry requests, with the monotonic time since which they do, oldest first. */
  readonly #busy = new Map<HttpSocket, number>();
  /** Connections of event subscribers. They are never evicted, and do not count as load to balance. */
  readonly #upgraded = new Set<Socket>();
  readonly #onOtherThreads: () => number;
  /** Connections to evict next, the last one first, with the monotonic time of that choice. */
  #surplus: { readonly sockets: Socket[]; readonly at: number } = {
    sockets: [],
    at: Number.NEGATIVE_INFINITY,
  };
  #moves = 0;
  #answered = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(max: number, log: Log, clock: Clock, onOtherThreads: () => number = () => 0) {
    this.#max = max;
    this.#log = log;
    this.#clock = clock;
    this.#onOtherThreads = onOtherThreads;
  }

  /** Admits a new connection, or closes it if all others are in use and no caller has many. */
  admit(socket: Socket): void {
    if (this.isFull()) {
      this.#warnOfLimit();
      const inUse = () => this.#longIdle() ?? this.#ofLargestCaller() ?? this.#stalled();
      const [silent] = this.#silent.keys();
      const longest =
        this.#silent.size < SILENT_FRACTION * this.#open.size ? (inUse() ?? silent) : (silent ?? inUse());
      if (longest === undefined) {
        socket.destroy();
        return;
      }
      this.#leave(longest);
      longest.destroy();
    }
    this.#add(socket);
  }

  /** Records that the TLS socket `secure` now wraps the connection `raw`. */
  secured(raw: Socket | undefined, secure: Socket): void {
    if (raw !== undefined) this.#leave(raw);
    this.#add(secure);
  }

  /** Records that a request has begun on `socket`, which protects it from eviction while the server owes the next step. */
  busy(socket: Socket): void {
    if (this.#silent.delete(socket) || this.#idle.delete(socket))
      this.#busy.set(socket, this.#clock.monotonic());
  }

  /** Records that `socket` has become a WebSocket. */
  upgraded(socket: Socket): void {
    this.#forget(socket);
    if (this.#open.has(socket)) this.#upgraded.add(socket);
  }

  /** Records that `socket` has finished its requests. */
  idle(socket: Socket): void {
    this.#answered += 1;
    this.#busy.delete(socket);
    if (this.#open.has(socket) && !this.#upgraded.has(socket))
      this.#idle.set(socket, this.#clock.monotonic());
  }

  /** The number of connections on this thread. */
  size(): number {
    return this.#open.size;
  }

  /** Requests that were answered on this thread since the last call. */
  takeAnswered(): number {
    const answered = this.#answered;
    this.#answered = 0;
    return answered;
  }

  isFull(): boolean {
    return this.#open.size + this.#onOtherThreads() >= this.#max;
  }

  /** The connections that carry a request, and those that carried one or were opened within the last `ms`. */
  activeWithin(ms: number): number {
    const since = this.#clock.monotonic() - ms;
    const before = (times: Map<Socket, number>) => [...times.values()].filter((time) => time < since).length;
    return this.#open.size - this.#upgraded.size - before(this.#silent) - before(this.#idle);
  }

  /** Closes up to `count` connections that are long idle or the largest caller's, to free capacity on another thread. No running request loses its response. */
  closeIdle(count: number): void {
    for (let closed = 0; closed < count; closed++) {
      const socket = this.#longIdle() ?? this.#ofLargestCaller();
      if (socket === undefined || (this.#busy.has(socket) && !waitsForClient(socket))) return;
      this.#leave(socket);
      socket.destroy();
    }
  }

  /** The next `count` responses close their connections, so that the clients connect again and reach another thread. */
  move(count: number): void {
    this.#moves = count;
  }

  /** Whether the next response should close its connection, as `move` has requested. Counts it if so. */
  takeMove(): boolean {
    if (this.#moves === 0) return false;
    this.#moves -= 1;
    return true;
  }

  /** The oldest connection that waits for its client. */
  #stalled(): Socket | undefined {
    const before = this.#clock.monotonic() - STALLED_MS;
    for (const [socket, since] of this.#busy) {
      if (since > before) break;
      if (waitsForClient(socket)) return socket;
    }
    return undefined;
  }

  #longIdle(): Socket | undefined {
    const [first] = this.#idle;
    return first !== undefined && this.#clock.monotonic() - first[1] >= IDLE_MS ? first[0] : undefined;
  }

  /** A connection of the caller that has the most: an idle one, or else one that waits for its client, or else any. */
  #ofLargestCaller(): Socket | undefined {
    const at = this.#clock.monotonic();
    if (at - this.#surplus.at >= LARGEST_MS) {
      const busy = Object.groupBy(this.#busy.keys(), (one) => (waitsForClient(one) ? 'client' : 'server'));
      const used = [...this.#idle.keys(), ...(busy.client ?? []), ...(busy.server ?? [])].reverse();
      this.#surplus = { sockets: surplusOf(used), at };
    }
    const { sockets } = this.#surplus;
    while (sockets.length > 0 && !this.#open.has(sockets.at(-1) as Socket)) sockets.pop();
    return sockets.pop();
  }

  #add(socket: Socket): void {
    this.#open.add(socket);
    this.#silent.set(socket, this.#clock.monotonic());
    socket.once('close', () => this.#leave(socket));
  }

  #leave(socket: Socket): void {
    this.#forget(socket);
    this.#open.delete(socket);
    this.#upgraded.delete(socket);
  }

  #forget(socket: Socket): void {
    for (const times of [this.#silent, this.#idle, this.#busy]) times.delete(socket);
  }

  #warnOfLimit(): void {
    const now = this.#clock.monotonic();
    if (now - this.#warnedAt < LOG_INTERVAL_MS) return;
    this.#warnedAt = now;
    this.#log.write('warn', 'too many connections are open: closing idle ones to accept new ones', {
      open: this.#open.size + this.#onOtherThreads(),
    });
  }
}

/** The last of `sockets` that belong to the caller with the most, and that it can spare. A connection belongs to the caller of its latest request. */
function surplusOf(sockets: readonly HttpSocket[]): Socket[] {
  const shares = new Shares();
  const ownerOf = (socket: HttpSocket) => socket.charge?.owner ?? ['anonymous'];
  for (const socket of sockets) shares.change(ownerOf(socket), 1);
  // A tenant cannot hide its connections among many tokens: the level above counts when no caller below it has many.
  for (let owner = shares.largest(); owner.length > 0; owner = owner.slice(0, -1)) {
    const count = shares.held(owner);
    if (count <= KEPT_PER_CALLER) continue;
    const owned = sockets.filter((socket) => owner.every((name, level) => ownerOf(socket)[level] === name));
    return owned.slice(Math.max(KEPT_PER_CALLER, count / 2));
  }
  return [];
}

function waitsForClient(socket: HttpSocket): boolean {
  return socket._httpMessage?.req.complete === false || socket.writableLength > 0;
}
