/**
 * The certificates that a client presented in the TLS handshake of its connection.
 *
 * The handshake proves only that the client has the key of the first one. The auth methods decide who is trusted.
 */
import { hash } from 'node:crypto';
import { type DetailedPeerCertificate, TLSSocket } from 'node:tls';

/** A certificate chain in DER: the client's own certificate, then its issuers. */
export type PresentedChain = readonly Uint8Array[];

export type ClientCertificates = {
  /** Undefined without TLS, empty when the client presented none. */
  presentedBy(socket: object): PresentedChain | undefined;
  /** The serial number of the client's own certificate, in decimal. */
  serialOf(socket: object): string | undefined;
};

/** A cache of chains. A resumed TLS session restores only the client's own certificate, so its issuers are remembered here. */
export interface ChainCache {
  remember(chain: PresentedChain): void;
  find(own: Uint8Array): PresentedChain | undefined;
}

/** Cached chains per listener. */
const CHAINS_MAX = 4096;
/** Any client may present a chain of 100 KiB. Three typical certificates take less than 4 KiB. */
const CHAINS_BYTES_MAX = CHAINS_MAX * 4096;

/** A `ChainCache` that evicts the oldest chains beyond a count and size limit. */
export class RecentChains implements ChainCache {
  readonly #chains = new Map<string, PresentedChain>();
  #bytes = 0;

  remember(chain: PresentedChain): void {
    const key = keyOf(chain[0]);
    this.#forget(key);
    this.#chains.set(key, chain);
    this.#bytes += bytesOf(chain);
    for (const oldest of this.#chains.keys()) {
      if (this.#chains.size <= CHAINS_MAX && this.#bytes <= CHAINS_BYTES_MAX) return;
      this.#forget(oldest);
    }
  }

  find(own: Uint8Array): PresentedChain | undefined {
    return this.#chains.get(keyOf(own));
  }

  all(): readonly PresentedChain[] {
    return [...this.#chains.values()];
  }

  #forget(key: string): void {
    this.#bytes -= bytesOf(this.#chains.get(key) ?? []);
    this.#chains.delete(key);
  }
}

function bytesOf(chain: PresentedChain): number {
  return chain.reduce((sum, { length }) => sum + length, 0);
}

function keyOf(certificate: Uint8Array | undefined): string {
  return hash('sha256', certificate ?? '', 'base64');
}

/** Returns the lookup of client certificates by socket. It completes the chain of a resumed session from `chains`. */
export function clientCertificates(chains: ChainCache): ClientCertificates {
  const connections = new WeakMap<
    object,
    { readonly shown: PresentedChain; readonly serialHex: string | undefined }
  >();

  function complete(shown: PresentedChain, isResumed: boolean): PresentedChain {
    const [own] = shown;
    if (own === undefined) return shown;
    const chain = (isResumed && shown.length === 1 ? chains.find(own) : undefined) ?? shown;
    if (chain.length > 1) chains.remember(chain);
    return chain;
  }

  /**
   * Reads a socket's certificates once and caches them. Node.js decodes every field at each call, which costs more than a
   * request.
   */
  function of(socket: object) {
    if (socket instanceof TLSSocket && !connections.has(socket)) {
      // It is null once the socket is closed.
      const own = socket.getPeerCertificate(true);
      const shown = complete(chainOf(own), socket.isSessionReused());
      connections.set(socket, { shown, serialHex: own?.serialNumber });
    }
    return connections.get(socket);
  }

  return {
    presentedBy: (socket) => of(socket)?.shown,
    serialOf(socket) {
      const [, sign, digits] = /^(-?)(\w+)$/.exec(of(socket)?.serialHex ?? '') ?? [];
      return digits && `${sign}${BigInt(`0x${digits}`)}`;
    },
  };
}

/**
 * Collects the chain. Node.js orders the certificates, and follows the first issuer of each. getPeerX509Certificate returns them
 * all, but leaks their memory.
 */
function chainOf(own: DetailedPeerCertificate): PresentedChain {
  const chain: Uint8Array[] = [];
  const seen = new Set<object>();
  // Without a certificate the object is empty, and a self-signed CA is its own issuer.
  for (let one = own; one?.raw !== undefined; one = one.issuerCertificate) {
    if (seen.has(one)) break;
    seen.add(one);
    chain.push(new Uint8Array(one.raw));
  }
  return chain;
}
