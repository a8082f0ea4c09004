/**
 * The simulated network between machines. Connections deliver whole frames in order, as over TCP and TLS, subject to faults. A
 * link that is down buffers what was sent until it is up again, so a connection that one side closed long ago may still deliver
 * its last frames after its successor has opened.
 */
import { Fault } from '@holdfast/core/base/refusal';
import {
  type AlternateIdentity,
  type Connection,
  materialFor,
  type ReplicationNetwork,
  type TlsMaterial,
  UnknownAuthority,
} from '@holdfast/core/replication/link/network';
import { nameOf, signedBy } from './crypto.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';

/** One direction between two machines. */
export type Link = {
  up: boolean;
  latencyMs: number;
  jitterMs: number;
  /** Chance that a frame arrives with a changed bit: a fault above TLS. */
  corruptChance: number;
  /** The bandwidth of each connection. Infinite unless a story limits it. */
  bytesPerSecond: number;
};

/** One direction of the connection `id`. */
export type Route = {
  readonly id: number;
  readonly alpn: string;
  readonly from: string;
  readonly to: string;
  /** The certificate of `to`. */
  readonly peerCertificate: Uint8Array;
};

export type NetworkWatch = {
  sent(route: Route, frame: Uint8Array): void;
  delivered(route: Route, frame: Uint8Array): void;
  opened(route: Route, certificate: Uint8Array): void;
  closed(route: Route): void;
};

type Host = {
  readonly alpn: string;
  readonly process: Process;
  readonly address: string;
  readonly material: () => TlsMaterial | undefined;
  readonly accept: (connection: Connection) => void;
  readonly alternate: AlternateIdentity | undefined;
  readonly ends: Set<End>;
};

/** A host's TLS material, and its handler for incoming connections. */
type Listener = Pick<Host, 'material' | 'accept'>;

type Frame = Uint8Array | 'end';
/** A frame with its sequence number. Frames arrive in this order or not at all. */
type Numbered = { readonly number: number; readonly frame: Frame };

/** Frames under way or unread in one direction before `send` waits. */
const WINDOW_FRAMES = 8;
/** On a slow link both sides count a frame in parts of this size, as TLS records. */
const RECORD_BYTES = 16 * 1024;

/** One side of a connection. */
class End implements Connection, Route {
  readonly id: number;
  readonly alpn: string;
  readonly remoteAddress: string;
  readonly peerCertificate: Uint8Array;
  readonly process: Process;
  readonly from: string;
  readonly to: string;
  readonly network: SimNetwork;
  peer: End | undefined;
  open = true;
  /** The bytes of the frames that have crossed the link, and of the one that is crossing it. */
  wholeBytes = 0;
  partBytes = 0;
  lastArrival = 0;
  /** Sent and not yet read by the other side. */
  underway = 0;
  stuck: Numbered[] = [];
  /** Counts of frames sent and received. */
  sent = 0;
  came = 0;
  /** Frames that arrived out of order. */
  readonly early: Map<number, Numbered> = new Map();
  readonly #inbox: Uint8Array[] = [];
  #peerEnded = false;
  #readers: (() => void)[] = [];
  #writers: (() => void)[] = [];

  constructor(options: {
    id: number;
    alpn: string;
    network: SimNetwork;
    process: Process;
    from: string;
    to: string;
    remoteAddress: string;
    peerCertificate: Uint8Array;
  }) {
    this.id = options.id;
    this.alpn = options.alpn;
    this.network = options.network;
    this.process = options.process;
    this.from = options.from;
    this.to = options.to;
    this.remoteAddress = options.remoteAddress;
    this.peerCertificate = options.peerCertificate;
  }

  get bytesSent(): number {
    return this.wholeBytes + this.partBytes;
  }

  get bytesReceived(): number {
    return this.peer?.bytesSent ?? 0;
  }

  async send(frame: Uint8Array): Promise<void> {
    this.#mustBeOpen();
    this.underway += 1;
    this.network.transmit(this, frame.slice());
    while (this.underway > WINDOW_FRAMES) {
      await new Promise<void>((resolve) => this.#writers.push(resolve));
      this.#mustBeOpen();
    }
  }

  async receive(): Promise<Uint8Array | undefined> {
    for (;;) {
      const frame = this.#inbox.shift();
      if (frame !== undefined) {
        this.peer?.read();
        return frame;
      }
      if (!this.open || this.#peerEnded) return undefined;
      await new Promise<void>((resolve) => this.#readers.push(resolve));
    }
  }

  hasFrame(): boolean {
    return this.#inbox.length > 0;
  }

  close(): void {
    if (!this.open) return;
    this.open = false;
    this.#inbox.length = 0;
    this.#wake();
    this.network.transmit(this, 'end');
    this.network.forget(this);
  }

  /** A frame has come in from the other side. */
  take(frame: Frame): void {
    if (!this.open) return;
    if (frame === 'end') {
      this.#peerEnded = true;
      this.network.forget(this);
    } else this.#inbox.push(frame);
    this.#wake();
  }

  /** Breaks the connection without a clean close, as after a reset. */
  break(): void {
    this.open = false;
    this.#inbox.length = 0;
    this.stuck = [];
    this.#wake();
    this.network.forget(this);
  }

  /** The other side has read one frame. */
  read(): void {
    this.underway -= 1;
    if (this.underway <= WINDOW_FRAMES) {
      const writers = this.#writers;
      this.#writers = [];
      for (const wake of writers) this.process.deliver(wake);
    }
  }

  #mustBeOpen(): void {
    if (!this.open || this.#peerEnded) throw new Fault('the connection is closed');
  }

  #wake(): void {
    const waiting = [...this.#readers, ...this.#writers];
    this.#readers = [];
    this.#writers = [];
    for (const wake of waiting) wake();
  }
}

export class SimNetwork {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #watch: NetworkWatch;
  readonly #links = new Map<string, Link>();
  readonly #hosts = new Map<string, Host>();
  readonly #ends = new Set<End>();
  /** Machines without power. They do not respond, not even with a reset. */
  readonly dark: Set<string> = new Set();
  #connections = 0;

  constructor(scheduler: Scheduler, random: Random, watch: NetworkWatch) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#watch = watch;
  }

  /** Returns the link from one machine to another, creating it with `latencyMs` on first use. */
  link(from: string, to: string): Link {
    const key = `${from}>${to}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = {
        up: true,
        latencyMs: 1,
        jitterMs: 1,
        corruptChance: 0,
        bytesPerSecond: Number.POSITIVE_INFINITY,
      };
      this.#links.set(key, link);
    }
    return link;
  }

  /** Sets one direction down or up. Bringing it up delivers the buffered frames. */
  setUp(from: string, to: string, up: boolean): void {
    const link = this.link(from, to);
    if (link.up === up) return;
    link.up = up;
    if (!up) return;
    for (const end of this.#ends) if (end.from === from && end.to === to) this.#release(end);
    for (const end of this.#closing) if (end.from === from && end.to === to) this.#release(end);
  }

  healthy(): boolean {
    return this.dark.size === 0 && [...this.#links.values()].every((link) => link.up);
  }

  links(): IterableIterator<Link> {
    return this.#links.values();
  }

  /** Breaks every connection between two machines. */
  reset(a: string, b: string): void {
    for (const end of [...this.#ends]) {
      if ((end.from === a && end.to === b) || (end.from === b && end.to === a)) this.#break(end);
    }
  }

  /** Drops the connections between `a` and `b` on the side of `a` only. `b` is not notified. */
  halfOpen(a: string, b: string): void {
    for (const end of [...this.#ends]) {
      if (end.from === a && end.to === b && end.process.alive) end.process.deliver(() => end.break());
    }
  }

  /** Rewrites frames in transit, to simulate a peer with another release's protocol. */
  tamper: ((from: string, to: string, frame: Uint8Array) => Uint8Array) | undefined;

  /** The process has died: its machine resets the connections, unless it died too. */
  died(process: Process, machine: string, powerLoss: boolean): void {
    for (const [service, host] of this.#hosts) if (host.process === process) this.#hosts.delete(service);
    if (powerLoss) this.dark.add(machine);
    for (const end of [...this.#ends]) {
      if (end.process !== process) continue;
      // A dead process gets no notifications.
      end.open = false;
      this.forget(end);
      const { peer } = end;
      if (peer !== undefined && !powerLoss) this.#resetLater(peer, end);
    }
  }

  /** Returns the network as seen by a process at `address` (host:port) on `machine`. */
  /** Whether clusters may search for the successor of a primary. It costs a world many connection attempts that fail. */
  seeks = false;

  at(machine: string, address: string, process: Process): ReplicationNetwork {
    const dial =
      (faceOf: (host: Host) => Listener | undefined): ReplicationNetwork['connect'] =>
      (to, { material, alpn, timeoutMs }, signal) =>
        new Promise((resolve, reject) => {
          const target = machineOf(to);
          let settled = false;
          const settle = (act: () => void) => {
            if (settled) return;
            settled = true;
            signal.removeEventListener('abort', abort);
            this.#scheduler.cancel(timer);
            act();
          };
          const abort = () => settle(() => reject(signal.reason));
          const timer = process.after(timeoutMs, () =>
            settle(() => reject(new Fault(`connect ${to}: timed out`))),
          );
          if (signal.aborted) return abort();
          signal.addEventListener('abort', abort, { once: true });
          const refuse = (why: string, Failure = Fault) => {
            if (this.link(target, machine).up)
              process.after(this.#latency(target, machine), () =>
                settle(() => reject(new Failure(`connect ${to}: ${why}`))),
              );
          };
          this.#scheduler.after(2 * this.#latency(machine, target), () => {
            if (settled || !this.link(machine, target).up || !this.link(target, machine).up) return;
            if (this.dark.has(target)) return;
            const host = this.#hosts.get(`${alpn} ${to}`);
            if (host === undefined) return refuse('connection refused');
            host.process.deliver(() => {
              const face = faceOf(host);
              const all = face?.material();
              const theirs = all && materialFor(all, (ca) => signedBy(material.identity.certificate, ca));
              if (face === undefined || theirs === undefined) return refuse('handshake failure');
              if (
                !signedBy(material.identity.certificate, theirs.authority) ||
                !signedBy(theirs.identity.certificate, material.authority)
              ) {
                return refuse('unknown certificate authority', UnknownAuthority);
              }
              const [near, far] = this.#pair(process, machine, address, host, to, material, theirs);
              host.ends.add(far);
              this.#watch.opened(near, material.identity.certificate);
              process.after(this.#latency(target, machine), () => {
                if (settled) near.close();
                settle(() => resolve(near));
              });
              face.accept(far);
            });
          });
        });
    return {
      connect: dial((host) => host),
      ...(this.seeks && {
        connectAlternate: dial(
          ({ alternate }) => alternate && { material: () => alternate.material, accept: alternate.accept },
        ),
      }),
      listen: async ({ alpn, material, accept, alternate }) => {
        const service = `${alpn} ${address}`;
        if (this.#hosts.has(service)) throw new Fault(`${address} is in use`);
        const host: Host = { alpn, process, address, material, accept, alternate, ends: new Set() };
        this.#hosts.set(service, host);
        return {
          close: async () => {
            if (this.#hosts.get(service) === host) this.#hosts.delete(service);
            for (const end of [...host.ends]) end.close();
          },
        };
      },
    };
  }

  /** Transmits a frame that `end` sends. */
  transmit(end: End, frame: Frame): void {
    if (frame !== 'end') this.#watch.sent(end, frame);
    else if (end.stuck.length > 0 || !this.link(end.from, end.to).up) this.#closing.add(end);
    this.#send(end, { number: end.sent++, frame });
  }

  forget(end: End): void {
    if (this.#ends.delete(end)) this.#watch.closed(end);
  }

  /** Returns the current one-way latency, in ms. */
  latency(from: string, to: string): number {
    return this.#latency(from, to);
  }

  /** Connections that are closed on this side, but still have undelivered frames. */
  readonly #closing: Set<End> = new Set();

  #pair(
    process: Process,
    machine: string,
    address: string,
    host: Host,
    to: string,
    material: TlsMaterial,
    theirs: TlsMaterial,
  ): readonly [End, End] {
    this.#connections += 1;
    const id = this.#connections;
    const target = machineOf(to);
    const near = new End({
      id,
      alpn: host.alpn,
      network: this,
      process,
      from: machine,
      to: target,
      remoteAddress: to,
      peerCertificate: theirs.identity.certificate,
    });
    const far = new End({
      id,
      alpn: host.alpn,
      network: this,
      process: host.process,
      from: target,
      to: machine,
      remoteAddress: address,
      peerCertificate: material.identity.certificate,
    });
    near.peer = far;
    far.peer = near;
    this.#ends.add(near);
    this.#ends.add(far);
    return [near, far];
  }

  #send(end: End, frame: Numbered): void {
    const { now } = this.#scheduler;
    const link = this.link(end.from, end.to);
    const begin = Math.max(end.lastArrival + 0.001, now + this.#latency(end.from, end.to));
    const length = frame.frame !== 'end' && Number.isFinite(link.bytesPerSecond) ? frame.frame.length : 0;
    const arrivalOf = (bytes: number) => begin + (1000 * bytes) / link.bytesPerSecond;
    for (let bytes = RECORD_BYTES; bytes < length; bytes += RECORD_BYTES)
      this.#scheduler.after(arrivalOf(bytes) - now, () => {
        if (link.up && end.came === frame.number) end.partBytes = Math.max(end.partBytes, bytes);
      });
    end.lastArrival = arrivalOf(length);
    this.#scheduler.after(end.lastArrival - now, () => this.#arrive(end, frame));
  }

  #arrive(end: End, next: Numbered): void {
    if (!this.link(end.from, end.to).up || end.stuck.length > 0) {
      end.stuck.push(next);
      if (!end.open) this.#closing.add(end);
      return;
    }
    end.early.set(next.number, next);
    for (let found = end.early.get(end.came); found !== undefined; found = end.early.get(end.came)) {
      end.early.delete(end.came);
      end.came += 1;
      this.#deliver(end, found.frame);
    }
  }

  #deliver(end: End, frame: Frame): void {
    const link = this.link(end.from, end.to);
    const { peer } = end;
    if (peer === undefined) return;
    if (!peer.process.alive) {
      // The machine is up and knows no such connection.
      if (!this.dark.has(end.to) && end.open) this.#resetLater(end, peer);
      return;
    }
    if (frame !== 'end') [end.wholeBytes, end.partBytes] = [end.wholeBytes + frame.length, 0];
    let arrived = frame === 'end' ? frame : (this.tamper?.(end.from, end.to, frame) ?? frame);
    if (arrived !== 'end' && this.#random.chance(link.corruptChance)) {
      arrived = arrived.slice();
      const at = this.#random.below(arrived.length);
      arrived[at] = (arrived[at] ?? 0) ^ (1 << this.#random.below(8));
    }
    peer.process.deliver(() => {
      if (peer.open && arrived !== 'end') this.#watch.delivered(end, arrived);
      peer.take(arrived);
    });
  }

  #release(end: End): void {
    const waiting = end.stuck;
    end.stuck = [];
    this.#closing.delete(end);
    for (const frame of waiting) this.#send(end, frame);
  }

  #break(end: End): void {
    if (!this.#ends.has(end)) return;
    end.process.deliver(() => end.break());
    const { peer } = end;
    if (peer !== undefined) peer.process.deliver(() => peer.break());
  }

  /** A reset from the side of `from` reaches `end` when the link lets it. */
  #resetLater(end: End, from: End): void {
    const link = this.link(from.from, from.to);
    if (!link.up) return;
    end.process.after(this.#latency(from.from, from.to), () => end.break());
  }

  #latency(from: string, to: string): number {
    const link = this.link(from, to);
    return link.latencyMs + this.#random.float() * link.jitterMs;
  }
}

/** Returns the machine of an address: `a` for `a.sim:8201`, and for `a2.sim:8201`, its second node. */
export function machineOf(address: string): string {
  return address.slice(0, address.indexOf('.')).replace(/\d+$/, '');
}

/** Returns the name in a certificate, for the trace. */
export function certificateName(certificate: Uint8Array): string {
  return nameOf(certificate);
}
