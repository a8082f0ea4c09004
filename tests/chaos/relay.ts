/**
 * A TCP proxy for one network link. Clients connect to it in place of the server, and it injects faults: delay, jitter,
 * throttling, stalls, corruption, truncation, resets and half-open connections. Each direction has its own faults, which can
 * change while connections are open.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Cleanup } from '../../tools/cluster/workspace.ts';
import { Random } from './random.ts';

/** What happens to the bytes of one direction. */
export type Faults = {
  /** The delay of each chunk in ms, and the maximum random jitter on top. */
  delayMs: number;
  jitterMs: number;
  /** 0 is unlimited. */
  bytesPerSecond: number;
  /** Nothing gets through. Incoming data is held, as behind a link that drops packets. */
  stalled: boolean;
  /** Probability that one bit of a chunk is flipped. */
  corrupt: number;
  /** Bytes after which a connection ends without a warning; 0 never. */
  cutAfterBytes: number;
};

export function noFaults(): Faults {
  return { delayMs: 0, jitterMs: 0, bytesPerSecond: 0, stalled: false, corrupt: 0, cutAfterBytes: 0 };
}

/** Counters of the traffic and the faults so far. */
export type RelayStats = {
  /** Chunks that passed with a flipped bit, and connections that were cut short. */
  corrupted: number;
  cut: number;
  /** Bytes that passed, in both directions. */
  bytes: number;
};

/** Bytes held for one direction of one connection before its sender is paused. */
const HELD_BYTES_MAX = 1024 * 1024;
const MTU_BYTES = 16 * 1024;

type Parcel = { readonly due: number; readonly bytes: Buffer | undefined };

/** One direction of one connection. */
class Lane {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #faults: Faults;
  readonly #random: Random;
  readonly #happened: RelayStats;
  readonly #cut: () => void;
  readonly #parcels: Parcel[] = [];
  #held = 0;
  #carried = 0;
  #free = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    from: Socket,
    to: Socket,
    faults: Faults,
    random: Random,
    happened: RelayStats,
    cut: () => void,
  ) {
    this.#from = from;
    this.#to = to;
    this.#faults = faults;
    this.#random = random;
    this.#happened = happened;
    this.#cut = cut;
    from.on('data', (bytes: Buffer) => {
      for (let at = 0; at < bytes.length; at += MTU_BYTES) this.#take(bytes.subarray(at, at + MTU_BYTES));
    });
    from.on('end', () => this.#take(undefined));
    to.on('drain', () => this.#pump());
  }

  #take(bytes: Buffer | undefined): void {
    const faults = this.#faults;
    const now = performance.now();
    const last = this.#parcels.at(-1)?.due ?? 0;
    let due = Math.max(last, now + faults.delayMs + this.#random.next() * faults.jitterMs);
    if (bytes !== undefined && faults.bytesPerSecond > 0) {
      this.#free = Math.max(this.#free, now) + (bytes.length * 1000) / faults.bytesPerSecond;
      due = Math.max(due, this.#free + faults.delayMs);
    }
    this.#parcels.push({ due, bytes });
    this.#held += bytes?.length ?? 0;
    if (this.#held > HELD_BYTES_MAX) this.#from.pause();
    this.#pump();
  }

  /** Passes on what is due. Called again when a stall ends. */
  wake(): void {
    this.#pump();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#parcels.length = 0;
  }

  #pump(): void {
    clearTimeout(this.#timer);
    while (!this.#faults.stalled && !this.#to.writableNeedDrain) {
      const parcel = this.#parcels[0];
      if (parcel === undefined) break;
      const wait = parcel.due - performance.now();
      if (wait > 0) {
        this.#timer = setTimeout(() => this.#pump(), wait);
        return;
      }
      this.#parcels.shift();
      if (parcel.bytes === undefined) this.#to.end();
      else this.#pass(parcel.bytes);
    }
    if (this.#held <= HELD_BYTES_MAX / 2) this.#from.resume();
  }

  #pass(bytes: Buffer): void {
    this.#held -= bytes.length;
    this.#carried += bytes.length;
    this.#happened.bytes += bytes.length;
    const limit = this.#faults.cutAfterBytes;
    if (limit > 0 && this.#carried > limit) {
      const room = Math.max(0, limit - (this.#carried - bytes.length));
      this.#to.write(bytes.subarray(0, room));
      this.#happened.cut += 1;
      this.#cut();
      return;
    }
    if (this.#faults.corrupt > 0 && this.#random.chance(this.#faults.corrupt)) {
      const damaged = Buffer.from(bytes);
      const at = this.#random.between(0, damaged.length - 1);
      damaged[at] = (damaged[at] ?? 0) ^ (1 << this.#random.between(0, 7));
      this.#happened.corrupted += 1;
      this.#to.write(damaged);
      return;
    }
    this.#to.write(bytes);
  }
}

/**
 * Ends `socket` with a reset. Not by resetAndDestroy of node: that ends the stream first, and an error that comes
 * in between leaves a handle that is never closed, which keeps the process from ending. What is half closed already
 * is only destroyed.
 */
function resetNow(socket: Socket): void {
  const plain = socket.connecting || socket.writableEnded || socket.writableLength > 0;
  // With this property destroy() resets, as resetAndDestroy() would in the end.
  if (!plain && !socket.destroyed) Object.assign(socket, { resetAndClosing: true });
  socket.destroy();
}

type Pair = { readonly near: Socket; readonly far: Socket; readonly lanes: readonly Lane[] };

export class Relay {
  /** The faults from the client to the server, and back. */
  readonly there: Faults = noFaults();
  readonly back: Faults = noFaults();
  readonly happened: RelayStats = { corrupted: 0, cut: 0, bytes: 0 };
  /** New connections are reset. */
  refusing = false;
  readonly #random: Random;
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  /** The sockets of open connections, and of those that are still sending their last bytes. */
  readonly #sockets = new Set<Socket>();
  #port = 0;
  #target: { readonly host: string; readonly port: number } | undefined;
  #connections = 0;

  private constructor(random: Random) {
    this.#random = random;
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => this.#accept(near));
  }

  /** Opens a relay on a port of 127.0.0.1, by default a free one. It has no target until `forwardTo` is called. */
  static async open(random: Random, port = 0): Promise<Relay> {
    const relay = new Relay(random);
    await new Promise<void>((resolve, reject) => {
      relay.#server.once('error', reject);
      relay.#server.listen(port, '127.0.0.1', resolve);
    });
    const address = relay.#server.address();
    if (address === null || typeof address === 'string') throw new Error('no port was given');
    relay.#port = address.port;
    return relay;
  }

  /** Opens one that is closed when `owner` ends. */
  static async of(owner: Cleanup, random = new Random(1)): Promise<Relay> {
    const relay = await Relay.open(random);
    owner.after(() => relay.close());
    return relay;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Connections that were accepted since the start. */
  get connections(): number {
    return this.#connections;
  }

  get open(): number {
    return this.#pairs.size;
  }

  /** New connections go to `port` of `host`; live ones stay. */
  forwardTo(port: number, host = '127.0.0.1'): void {
    this.#target = { host, port };
  }

  /** Sets the same faults in both directions. */
  both(faults: Partial<Faults>): void {
    Object.assign(this.there, faults);
    Object.assign(this.back, faults);
    if (faults.stalled === false) this.wake();
  }

  /** Passes on what waited for the end of a stall. */
  wake(): void {
    for (const pair of this.#pairs) for (const lane of pair.lanes) lane.wake();
  }

  /** Removes all faults, and delivers the held data. */
  heal(): void {
    this.refusing = false;
    this.both(noFaults());
  }

  /** Nothing passes in either direction, on old and new connections. */
  partition(): void {
    this.both({ stalled: true });
  }

  /** Ends every live connection with a reset on both sides. */
  reset(): void {
    for (const pair of [...this.#pairs]) this.#drop(pair, () => resetNow(pair.near));
  }

  /** Closes the server's side of every connection, and leaves the client's side open. */
  halfOpen(): void {
    for (const pair of [...this.#pairs]) {
      for (const lane of pair.lanes) lane.close();
      pair.far.removeAllListeners('close');
      this.#sockets.delete(pair.far);
      pair.far.destroy();
      pair.near.removeAllListeners('data');
      pair.near.resume();
    }
  }

  async close(): Promise<void> {
    this.reset();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #accept(near: Socket): void {
    this.#connections += 1;
    near.on('error', () => near.destroy());
    const target = this.#target;
    if (this.refusing || target === undefined) {
      resetNow(near);
      return;
    }
    const far = connect({ ...target, allowHalfOpen: true, noDelay: true });
    for (const socket of [near, far]) {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    }
    far.on('error', () => far.destroy());
    const cut = (): void => this.#drop(pair, () => pair.near.destroy());
    const pair: Pair = {
      near,
      far,
      lanes: [
        new Lane(near, far, this.there, this.#random, this.happened, cut),
        new Lane(far, near, this.back, this.#random, this.happened, cut),
      ],
    };
    this.#pairs.add(pair);
    near.once('close', () => this.#drop(pair, () => undefined));
    far.once('close', () => this.#drop(pair, () => pair.near.destroySoon()));
  }

  #drop(pair: Pair, near: () => void): void {
    if (!this.#pairs.delete(pair)) return;
    for (const lane of pair.lanes) lane.close();
    near();
    resetNow(pair.far);
  }
}

/** Round trips of well-known distances, ms. */
export const GEO = { metro: 0.5, country: 40, ocean: 80, continents: 150, antipodes: 250 } as const;

/** Makes `relay` as slow as a link over the distance `profile`, with a tenth of jitter. */
export function atDistance(relay: Relay, profile: keyof typeof GEO): void {
  const oneWay = GEO[profile] / 2;
  relay.both({ delayMs: oneWay, jitterMs: oneWay / 10 });
}
