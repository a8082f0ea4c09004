/**
 * Opens TLS connections to the cluster ports of other nodes. It identifies the peer by its pin (the hash of its public key) and
 * its process.
 */
import type { TLSSocket } from 'node:tls';
import type { Crypto } from '@holdfast/core/base/crypto';
import { Fault } from '@holdfast/core/base/refusal';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';
import { clusterTls, reasonOf } from '../../cluster/credentials.ts';
import { splitAddress } from '../../cluster/tls-network.ts';
import { dialTls, type TlsOptions } from '../../outside/dial.ts';
import { type Remote, remoteOf } from './identity.ts';
import type { SOCKETS } from './sockets.ts';

export const ALPN = 'holdfast-raft-1';
const DIAL_MS_MAX = 3000;

/** What a connection is for: etcd's peer or client traffic, the status exchange, a copy of the store, or the leader lease. */
export type Channel = keyof typeof SOCKETS | 'status' | 'copy' | 'lease';

export type Dialled = Remote & { readonly socket: TLSSocket };

export class Dialler {
  readonly material: TlsMaterial;
  readonly #crypto: Crypto;
  readonly #msMax: number;
  readonly #tls: TlsOptions;

  constructor(crypto: Crypto, material: TlsMaterial, multiplier = 1) {
    this.#msMax = DIAL_MS_MAX * multiplier;
    this.material = material;
    this.#crypto = crypto;
    this.#tls = { ...clusterTls(material), ALPNProtocols: [ALPN] };
  }

  /** A connection to whichever node has a certificate of this cluster's CA. The caller checks the pin. */
  async dial(address: string, channel: Channel, msMax: number = this.#msMax): Promise<Dialled> {
    const tls = { ...this.#tls, servername: serverName(channel) };
    let socket: TLSSocket | undefined;
    try {
      socket = await dialTls(splitAddress(address), tls, { msMax, isBackground: true });
      socket.on('error', () => socket?.destroy());
      const certificate = socket.getPeerX509Certificate();
      if (certificate === undefined || socket.alpnProtocol !== ALPN)
        throw new Error(`it does not speak ${ALPN}`);
      return { socket, ...remoteOf(this.#crypto, certificate.raw) };
    } catch (error) {
      socket?.destroy();
      throw new Fault(`dial ${address}: ${error instanceof Error ? reasonOf(error) : error}`);
    }
  }

  /** Identifies the process at `address`. Undefined unless a node of this cluster responds. */
  async identify(address: string, msMax?: number): Promise<Remote | undefined> {
    const dialled = await this.dial(address, 'status', msMax).catch(() => undefined);
    dialled?.socket.destroy();
    return dialled;
  }
}

export function serverName(channel: Channel): string {
  return `${channel}.raft.holdfast.internal`;
}
