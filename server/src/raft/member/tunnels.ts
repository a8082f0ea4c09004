/**
 * Connections between the nodes, over the cluster port with mutual TLS 1.3. Each connection of etcd or of its client is one
 * TLS connection, piped to a socket of the other node's etcd.
 *
 * Invariant: etcd's traffic flows only between nodes that have each other's pin in their registries.
 */
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { Crypto } from '@holdfast/core/base/crypto';
import { Fault } from '@holdfast/core/base/refusal';
import { credentials, reasonOf } from '../../cluster/credentials.ts';
import type { Service } from '../../cluster/port.ts';
import { splitAddress } from '../../cluster/tls-network.ts';
import { materialOf, pinOf } from './identity.ts';
import { memberName } from './registry.ts';
import type { Roster } from './roster.ts';
import { listenAt, type SOCKETS } from './sockets.ts';

const ALPN = 'holdfast-raft-1';
const DIAL_MS_MAX = 3000;
/** How long the last bytes of a closed connection may take, ms. */
const LINGER_MS = 5000;

export type Channel = keyof typeof SOCKETS | 'status';

export type Dialled = { readonly socket: TLSSocket; readonly pin: string };

export class Tunnels {
  readonly #crypto: Crypto;
  readonly #roster: Roster;
  readonly #sockets: string;
  readonly #context: SecureContext;
  /** With the pin of the other end. */
  readonly #open = new Map<Socket, string>();
  /** Where the local etcd calls the other members, by member name. */
  readonly #entrances = new Map<string, Server>();
  /** Addresses that are newer than the registry's, which cannot change without a quorum. */
  readonly #moved = new Map<string, string>();
  /** Nodes that only the status exchange dials, so that etcd's retries do not pile up behind a slow name lookup. */
  readonly #unreachable = new Set<string>();

  constructor(crypto: Crypto, roster: Roster, sockets: string) {
    this.#crypto = crypto;
    this.#roster = roster;
    this.#sockets = sockets;
    this.#context = createSecureContext({ ...credentials(materialOf(roster.state)), minVersion: 'TLSv1.3' });
    roster.onChange(() => {
      for (const [socket, pin] of this.#open) if (roster.peer(pin) === undefined) socket.destroy();
    });
  }

  /** `acceptStatus` decides by itself what it tells whom. */
  services(
    openLocal: (channel: keyof typeof SOCKETS) => Promise<Socket>,
    acceptStatus: (socket: TLSSocket, pin: string) => void,
  ): readonly Service[] {
    const material = materialOf(this.#roster.state);
    return (['peer', 'client', 'status'] as const).map((channel) => ({
      name: serverName(channel),
      alpn: ALPN,
      material: () => material,
      accept: (socket, certificate) => {
        const pin = pinOf(this.#crypto, certificate);
        socket.on('error', () => socket.destroy());
        if (channel === 'status') acceptStatus(socket, pin);
        else if (this.#track(socket, pin)) splice(socket, openLocal(channel));
      },
    }));
  }

  addressOf(pin: string): string | undefined {
    return this.#moved.get(pin) ?? this.#roster.peer(pin)?.address;
  }

  moved(pin: string, address: string | undefined): void {
    if (address === undefined) this.#moved.delete(pin);
    else this.#moved.set(pin, address);
  }

  /** A connection to the node with this pin. Rejects with Fault. */
  async open(pin: string, channel: Channel, address = this.addressOf(pin)): Promise<TLSSocket> {
    if (address === undefined) throw new Fault('the node is not in the Raft configuration');
    if (channel !== 'status' && this.#unreachable.has(pin)) throw new Fault(`${address} cannot be reached`);
    const dialled = await this.dial(address, channel).catch((error: unknown) => {
      if (channel === 'status') this.#unreachable.add(pin);
      throw error;
    });
    this.#unreachable.delete(pin);
    if (dialled.pin === pin && this.#track(dialled.socket, pin)) return dialled.socket;
    dialled.socket.destroy();
    throw new Fault(`dial ${address}: another node answers there`);
  }

  /** A connection to whichever node has a certificate of this cluster's CA. The caller checks the pin. */
  async dial(address: string, channel: Channel): Promise<Dialled> {
    const socket = connect({
      ...splitAddress(address),
      secureContext: this.#context,
      servername: serverName(channel),
      ALPNProtocols: [ALPN],
      rejectUnauthorized: true,
      checkServerIdentity: () => undefined,
    });
    socket.on('error', () => socket.destroy());
    // A dial must not delay the end of the process.
    socket.unref();
    const signal = AbortSignal.timeout(DIAL_MS_MAX);
    try {
      await once(socket, 'secureConnect', { signal });
      const certificate = socket.getPeerX509Certificate();
      if (certificate === undefined || socket.alpnProtocol !== ALPN)
        throw new Error(`it does not speak ${ALPN}`);
      return { socket, pin: pinOf(this.#crypto, certificate.raw) };
    } catch (error) {
      socket.destroy();
      throw new Fault(
        `dial ${address}: ${signal.aborted || !(error instanceof Error) ? 'timed out' : reasonOf(error)}`,
      );
    }
  }

  /** Ends the connections with a node that has gone silent, so that etcd makes new ones instead of waiting for TCP. */
  cut(pin: string): void {
    for (const [socket, other] of this.#open) if (other === pin) socket.destroy();
  }

  /** Listens for the local etcd on the socket of every other member. */
  async converge(): Promise<void> {
    const wanted = new Map(
      this.#roster.peers.flatMap((node) =>
        [node.serial, node.member?.serial ?? node.serial].map(
          (serial) => [memberName(node, serial), node.pin] as const,
        ),
      ),
    );
    for (const [name, server] of this.#entrances) {
      if (wanted.has(name)) continue;
      server.close();
      this.#entrances.delete(name);
    }
    for (const [name, pin] of wanted) {
      if (this.#entrances.has(name)) continue;
      const accept = (socket: Socket) => splice(socket, this.open(pin, 'peer'));
      this.#entrances.set(name, await listenAt(join(this.#sockets, name), accept));
    }
  }

  close(): void {
    for (const server of this.#entrances.values()) server.close();
    for (const socket of this.#open.keys()) socket.destroy();
  }

  /** False, with the socket closed, if the node is not trusted. */
  #track(socket: Socket, pin: string): boolean {
    if (this.#roster.peer(pin) === undefined) {
      socket.destroy();
      return false;
    }
    socket.setNoDelay(true);
    this.#open.set(socket, pin);
    socket.once('close', () => this.#open.delete(socket));
    return true;
  }
}

function serverName(channel: Channel): string {
  return `${channel}.raft.holdfast.internal`;
}

/** Pipes both ways, with back-pressure, until either side closes. */
function splice(near: Socket, opening: Promise<Socket>): void {
  near.on('error', () => near.destroy());
  const carry = (from: Socket, to: Socket) => {
    from.pipe(to);
    from.once('close', () => {
      to.destroySoon();
      if (!to.destroyed) setTimeout(() => to.destroy(), LINGER_MS).unref();
    });
  };
  opening.then(
    (far) => {
      far.on('error', () => far.destroy());
      if (near.destroyed) return void far.destroy();
      carry(near, far);
      carry(far, near);
    },
    () => near.destroy(),
  );
}
