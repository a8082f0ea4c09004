/**
 * An in-memory network with the identity checks of mutual TLS: a connection is established only when each side's certificate was
 * signed by the CA that the other expects. Links can be cut, stalled and metered.
 */
import { X509Certificate } from 'node:crypto';
import { type Bytes, equalConstantTime } from '../../base/bytes.ts';
import type { Signal, Timers } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import {
  type AlternateIdentity,
  type Connection,
  materialFor,
  type ReplicationNetwork,
  type TlsMaterial,
  UnknownAuthority,
} from '../link/network.ts';

/** A listener: the TLS material that it presents, and its handler for new connections. */
type Face = {
  readonly material: () => TlsMaterial | undefined;
  readonly accept: (connection: Connection) => void;
};

type Host = Face & {
  readonly alternate: AlternateIdentity | undefined;
  readonly open: Set<MemoryConnection>;
};

/** Frames that may be buffered in one direction before `send` blocks. */
const ROOM_FRAMES = 4;

class Pipe {
  readonly frames: Bytes[] = [];
  ended = false;
  bytes = 0;
  onFrame: (frame: Bytes) => void = () => undefined;
  #wake: (() => void)[] = [];

  async push(frame: Bytes, held: () => boolean): Promise<void> {
    if (this.ended) throw new Fault('the connection is closed');
    this.frames.push(frame.slice());
    this.bytes += frame.length;
    this.onFrame(frame);
    this.wake();
    while (!this.ended && (this.frames.length > ROOM_FRAMES || held())) await this.#changed();
    if (this.ended) throw new Fault('the connection is closed');
  }

  async take(held: () => boolean): Promise<Bytes | undefined> {
    while ((this.frames.length === 0 || held()) && !this.ended) await this.#changed();
    if (this.ended) return undefined;
    const frame = this.frames.shift();
    this.wake();
    return frame;
  }

  end(): void {
    this.ended = true;
    this.wake();
  }

  wake(): void {
    const waiting = this.#wake;
    this.#wake = [];
    for (const wake of waiting) wake();
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => this.#wake.push(resolve));
  }
}

class MemoryConnection implements Connection {
  readonly remoteAddress: string;
  readonly peerCertificate: Bytes;
  readonly #out: Pipe;
  readonly #in: Pipe;
  readonly #held: () => boolean;
  onClose: () => void = () => undefined;

  constructor(remoteAddress: string, peerCertificate: Bytes, out: Pipe, into: Pipe, held: () => boolean) {
    this.remoteAddress = remoteAddress;
    this.peerCertificate = peerCertificate;
    this.#out = out;
    this.#in = into;
    this.#held = held;
  }

  get bytesSent(): number {
    return this.#out.bytes;
  }

  get bytesReceived(): number {
    const undelivered = this.#held() ? this.#in.frames : [];
    return this.#in.bytes - undelivered.reduce((sum, { length }) => sum + length, 0);
  }

  send(frame: Bytes): Promise<void> {
    return this.#out.push(frame, this.#held);
  }

  receive(): Promise<Bytes | undefined> {
    return this.#in.take(this.#held);
  }

  hasFrame(): boolean {
    return this.#in.frames.length > 0 && !this.#held();
  }

  close(): void {
    this.#out.end();
    this.#in.end();
    this.onClose();
  }

  wake(): void {
    this.#out.wake();
    this.#in.wake();
  }
}

export class MemoryNetwork {
  /** Sees every frame that is sent, in either direction, with the address that has opened its connection. */
  onFrame: ((frame: Bytes, dialler: string) => void) | undefined;
  readonly #timers: Timers;
  readonly #hosts = new Map<string, Host>();
  #closeHeld: Promise<void> | undefined;
  readonly #connections = new Set<{
    readonly from: string;
    readonly to: string;
    readonly ends: readonly MemoryConnection[];
  }>();
  readonly #cut = new Set<string>();
  readonly #held = new Set<string>();
  /** The target of each balancer; undefined for one that accepts connections and forwards nothing. */
  readonly #balancers = new Map<string, string | undefined>();
  /** Bytes transferred between two addresses in both directions, keyed by `a|b` in alphabetical order. */
  readonly #bytes = new Map<string, number>();
  /** The certificate check of a handshake. A test that uses certificates other than X.509 replaces it. */
  signedBy: (leaf: Bytes, authority: Bytes) => boolean = signedBy;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns the network as seen from the cluster at `address` (host:port). */
  at(address: string): ReplicationNetwork {
    return {
      connect: async (to, { material, alpn, timeoutMs }, signal) => {
        const target = await this.#behind(to, timeoutMs, signal);
        return this.#connect(address, target, { material, alpn }, (host) => host);
      },
      connectAlternate: async (to, { material, alpn, timeoutMs }, signal) => {
        const target = await this.#behind(to, timeoutMs, signal);
        return this.#connect(
          address,
          target,
          { material, alpn },
          ({ alternate }) => alternate && alternateHost(alternate),
        );
      },
      listen: async ({ alpn, material, accept, alternate }) => {
        const service = `${alpn} ${address}`;
        if (this.#hosts.has(service)) throw new Fault(`${address} is in use`);
        const host: Host = { material, accept, alternate, open: new Set() };
        this.#hosts.set(service, host);
        return {
          close: async () => {
            if (this.#closeHeld !== undefined) await this.#closeHeld;
            this.#hosts.delete(service);
            for (const connection of host.open) connection.close();
          },
        };
      },
    };
  }

  /** Returns the DER certificate that a listener presents in a handshake. */
  certificateAt(address: string, alpn: string): Bytes | undefined {
    return this.#hosts.get(`${alpn} ${address}`)?.material()?.identity.certificate;
  }

  /** Listeners stay open until the returned function is called. */
  holdClose(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#closeHeld = promise;
    return resolve;
  }

  /** New connections to `balancer` reach `target` from now on; with undefined they hang until they time out. */
  balance(balancer: string, target: string | undefined): void {
    this.#balancers.set(balancer, target);
  }

  /** Closes every connection between two addresses, and refuses new ones until `heal`. */
  cut(a: string, b: string): void {
    this.#cut.add(pair(a, b));
    this.reset(a, b);
  }

  heal(a: string, b: string): void {
    this.#cut.delete(pair(a, b));
  }

  /** Closes every connection between two addresses. New ones are accepted at once. */
  reset(a: string, b: string): void {
    for (const { from, to, ends } of this.#connections) {
      if (pair(from, to) === pair(a, b)) for (const end of ends) end.close();
    }
  }

  /** Stalls all traffic between two addresses until `release`, without closing connections: a half-open link. */
  hold(a: string, b: string): void {
    this.#held.add(pair(a, b));
  }

  release(a: string, b: string): void {
    this.#held.delete(pair(a, b));
    for (const { ends } of this.#connections) for (const end of ends) end.wake();
  }

  bytesBetween(a: string, b: string): number {
    let open = 0;
    for (const { from, to, ends } of this.#connections) {
      if (pair(from, to) === pair(a, b)) open += (ends[0]?.bytesSent ?? 0) + (ends[0]?.bytesReceived ?? 0);
    }
    return (this.#bytes.get(pair(a, b)) ?? 0) + open;
  }

  async #behind(to: string, timeoutMs: number, signal: Signal): Promise<string> {
    const target = this.#balancers.has(to) ? this.#balancers.get(to) : to;
    if (target !== undefined) return target;
    await this.#timers.sleep(timeoutMs, signal);
    throw new Fault(`connect ${to}: timed out`);
  }

  #connect(
    from: string,
    to: string,
    { material, alpn }: { readonly material: TlsMaterial; readonly alpn: string },
    faceOf: (host: Host) => Face | undefined,
  ): Connection {
    const host = this.#hosts.get(`${alpn} ${to}`);
    if (host === undefined || this.#cut.has(pair(from, to)))
      throw new Fault(`connect ${to}: connection refused`);
    const face = faceOf(host);
    const all = face?.material();
    const theirs = all && materialFor(all, (authority) => equalConstantTime(authority, material.authority));
    if (theirs === undefined) throw new Fault(`connect ${to}: handshake failure`);
    if (!this.signedBy(material.identity.certificate, theirs.authority))
      throw new UnknownAuthority('unknown certificate authority');
    if (!this.signedBy(theirs.identity.certificate, material.authority))
      throw new UnknownAuthority('unknown certificate authority');
    const up = new Pipe();
    const down = new Pipe();
    for (const pipe of [up, down]) pipe.onFrame = (frame) => this.onFrame?.(frame, from);
    const held = () => this.#held.has(pair(from, to));
    const client = new MemoryConnection(to, theirs.identity.certificate, up, down, held);
    const server = new MemoryConnection(from, material.identity.certificate, down, up, held);
    const entry = { from, to, ends: [client, server] };
    this.#connections.add(entry);
    host.open.add(server);
    const closed = () => {
      if (!this.#connections.delete(entry)) return;
      host.open.delete(server);
      const key = pair(from, to);
      this.#bytes.set(key, (this.#bytes.get(key) ?? 0) + up.bytes + down.bytes);
    };
    client.onClose = closed;
    server.onClose = closed;
    face?.accept(server);
    return client;
  }
}

function alternateHost({ material, accept }: AlternateIdentity): Face {
  return { material: () => material, accept };
}

function pair(a: string, b: string): string {
  return a < b ? `${a}|${b}` : `${b}|${a}`;
}

function signedBy(leaf: Bytes, authority: Bytes): boolean {
  return new X509Certificate(leaf).verify(new X509Certificate(authority).publicKey);
}
