/**
 * Connections between the nodes, over the cluster port with mutual TLS 1.3. Each connection of etcd or of its client is one TLS
 * connection, piped to a socket of the other node's etcd. The status exchange is the polling by which nodes check each other. It
 * binds a node to the process (`instance`) that it has accepted, so that a copy of that node is refused.
 *
 * Invariants
 *   -    etcd's traffic and copies of stores flow only between nodes that have each other's pin (public key hash) in their registries (lists of nodes).
 *   -    They flow with one process of each node: the one that the status exchange dialled and accepted last.
 */
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import type { Crypto } from '@holdfast/core/base/crypto';
import type { Clock } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { Service } from '../../cluster/port.ts';
import { listenAt } from '../../process/socket-folder.ts';
import { REAL_TIME } from '../../storage/etcd/time.ts';
import { Batching } from './batching.ts';
import { ALPN, type Channel, type Dialler, serverName } from './dialler.ts';
import { type Remote, remoteOf } from './identity.ts';
import { isProbe, Probes } from './probes.ts';
import { memberName, quorumOf, votes } from './registry.ts';
import type { Roster } from './roster.ts';
import type { SOCKETS } from './sockets.ts';

/** How long the last bytes of a closed connection may take, ms. */
const LINGER_MS = 5000;

type Write = (chunk: Buffer) => boolean;

type Parts = {
  readonly crypto: Crypto;
  readonly clock: Clock;
  readonly roster: Roster;
  readonly dialler: Dialler;
  readonly sockets: string;
  /** Runs a status exchange with a node, which may `bind` it. */
  ask(pin: string): Promise<void>;
  isActive(): boolean;
};

export class Tunnels {
  readonly #parts: Parts;
  readonly #open = new Map<Socket, Remote & { readonly channel: Channel }>();
  /** Where the local etcd calls the other members, by member name. */
  readonly #listeners = new Map<string, Server>();
  /** The process of each node, by pin. Its address may be newer than the registry's, which cannot change without a quorum. */
  readonly #bound = new Map<string, { readonly instance: string; readonly address: string }>();
  /** Nodes that only the status exchange dials, so that etcd's retries do not pile up behind a slow name lookup. */
  readonly #unreachable = new Set<string>();
  readonly #batching: Batching;
  #isSuspended = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#batching = new Batching({
      time: REAL_TIME,
      isActive: parts.isActive,
      isQuorum: (pins) => this.#isQuorum(pins),
    });
    parts.roster.onChange(() => this.#closeUntrusted());
  }

  /** The services for the cluster port. `acceptStatus` decides by itself what it reveals to whom. */
  services(
    openLocal: (channel: keyof typeof SOCKETS) => Promise<Socket>,
    acceptStatus: (socket: TLSSocket, caller: Remote) => void,
    acceptAdmitted: Readonly<Record<'copy' | 'lease', (socket: TLSSocket, caller: Remote) => void>>,
  ): readonly Service[] {
    const { crypto, dialler } = this.#parts;
    return (['peer', 'client', 'status', 'copy', 'lease'] as const).map((channel) => ({
      name: serverName(channel),
      alpn: ALPN,
      material: () => dialler.material,
      accept: (socket, certificate) => {
        const caller = remoteOf(crypto, certificate);
        socket.on('error', () => socket.destroy());
        if (channel === 'status') return acceptStatus(socket, caller);
        const admitted = this.#admit(socket, caller, channel);
        if (channel === 'copy' || channel === 'lease')
          admitted.then(
            () => acceptAdmitted[channel](socket, caller),
            () => socket.destroy(),
          );
        else
          splice(
            socket,
            admitted.then(() => openLocal(channel)),
            (request) => this.#batching.writerFor(request, caller.pin, socket),
          );
      },
    }));
  }

  /** Accepts this process as the node, and closes the connections with any other. */
  bind({ pin, instance }: Remote, address: string): void {
    const isNew = !this.isBound({ pin, instance });
    this.#bound.set(pin, { instance, address });
    this.#unreachable.delete(pin);
    if (isNew) this.#closeUntrusted();
  }

  /** Whether this process is the accepted one of its node. */
  isBound({ pin, instance }: Remote): boolean {
    return this.#bound.get(pin)?.instance === instance;
  }

  /** Stops dialing a node until the status exchange reaches it again. */
  setUnreachable(pin: string): void {
    this.#unreachable.add(pin);
  }

  /** While they are suspended, no tunnel is open. */
  setSuspended(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    if (isSuspended) this.#closeUntrusted();
  }

  /** A connection to the node with this pin. Rejects with Fault. */
  async open(pin: string, channel: Exclude<Channel, 'status'>): Promise<TLSSocket> {
    const { roster, dialler, ask } = this.#parts;
    const expected = roster.addressOf(pin);
    if (expected === undefined) throw new Fault('the node is not in the Raft configuration');
    if (this.#isSuspended) throw new Fault('the other nodes have not accepted this node');
    if (!this.#bound.has(pin) && !this.#unreachable.has(pin)) await ask(pin);
    const address = this.#bound.get(pin)?.address;
    if (address === undefined || this.#unreachable.has(pin)) throw new Fault(`${expected} cannot be reached`);
    const { socket, instance } = await dialler.dial(address, channel);
    await this.#admit(socket, { pin, instance }, channel);
    return socket;
  }

  /** Closes the connections with a node that has gone silent, so that etcd opens new ones instead of waiting for TCP. */
  disconnect(pin: string): void {
    // A copy would have to start again, so it has longer deadlines of its own.
    for (const [socket, other] of this.#open)
      if (other.pin === pin && other.channel !== 'copy') socket.destroy();
  }

  /** Listens for the local etcd on the socket of every other member. */
  async converge(): Promise<void> {
    const wanted = new Map(
      this.#parts.roster.peers.flatMap((node) =>
        [node.serial, node.member?.serial ?? node.serial].map(
          (serial) => [memberName(node, serial), node.pin] as const,
        ),
      ),
    );
    for (const [name, server] of this.#listeners) {
      if (wanted.has(name)) continue;
      server.close();
      this.#listeners.delete(name);
    }
    for (const [name, pin] of wanted) {
      if (this.#listeners.has(name)) continue;
      const probes = new Probes(this.#parts.clock);
      const accept = (socket: Socket) => this.#tunnelTo(socket, pin, probes);
      this.#listeners.set(name, await listenAt(join(this.#parts.sockets, name), accept));
    }
  }

  close(): void {
    for (const server of this.#listeners.values()) server.close();
    for (const socket of this.#open.keys()) socket.destroy();
  }

  /** Tunnels a connection from the local etcd to the node `pin`. */
  #tunnelTo(socket: Socket, pin: string, probes: Probes): void {
    socket.on('error', () => socket.destroy());
    socket.once('data', (request: Buffer) => {
      const answer = isProbe(request) ? probes.localResponse() : undefined;
      if (answer !== undefined) return void socket.end(answer);
      socket.pause().unshift(request);
      const opening = this.open(pin, 'peer');
      const noting = (far: Socket) => far.once('data', (response: Buffer) => probes.recordResponse(response));
      splice(socket, isProbe(request) ? opening.then(noting) : opening);
    });
  }

  /** Rejects with Fault, and closes the socket, if the process is not trusted. An unknown one may be the node after a restart. */
  async #admit(socket: Socket, remote: Remote, channel: Channel): Promise<void> {
    const { roster, ask } = this.#parts;
    if (!this.isBound(remote) && roster.peer(remote.pin) !== undefined) await ask(remote.pin);
    if (socket.destroyed || !this.#trusts(remote)) {
      socket.destroy();
      throw new Fault('another process answers for the node');
    }
    socket.setNoDelay(true);
    this.#open.set(socket, { ...remote, channel });
    socket.once('close', () => this.#open.delete(socket));
  }

  #isQuorum(others: readonly string[]): boolean {
    const { roster } = this.#parts;
    const voters = roster.registry.nodes.filter(votes);
    return (
      voters.filter(({ pin }) => pin === roster.pin || others.includes(pin)).length >= quorumOf(voters.length)
    );
  }

  #trusts(remote: Remote): boolean {
    return !this.#isSuspended && this.isBound(remote) && this.#parts.roster.peer(remote.pin) !== undefined;
  }

  #closeUntrusted(): void {
    for (const [socket, remote] of this.#open) if (!this.#trusts(remote)) socket.destroy();
  }
}

/** Pipes both ways, with back-pressure, until either side closes. `writerFor` sees the first bytes from `near`. */
function splice(
  near: Socket,
  opening: Promise<Socket>,
  writerFor?: (request: Buffer) => Write | undefined,
): void {
  near.on('error', () => near.destroy());
  const pipe = (from: Socket, to: Socket, write: Write) => {
    from.on('data', (chunk: Buffer) => write(chunk) || from.pause()).resume();
    to.on('drain', () => from.resume());
    from.once('end', () => to.end());
    from.once('close', () => {
      to.destroySoon();
      if (!to.destroyed) setTimeout(() => to.destroy(), LINGER_MS).unref();
    });
  };
  opening.then(
    (far) => {
      far.on('error', () => far.destroy());
      if (near.destroyed) return void far.destroy();
      let answer: Write = (chunk) => near.write(chunk);
      near.once('data', (request: Buffer) => {
        answer = writerFor?.(request) ?? answer;
      });
      pipe(near, far, (chunk) => far.write(chunk));
      pipe(far, near, (chunk) => answer(chunk));
    },
    () => near.destroy(),
  );
}
