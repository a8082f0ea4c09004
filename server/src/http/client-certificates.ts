/**
 * The certificates that a client showed in the handshake of its connection.
 *
 * The handshake proves that the client has the key of the first one, and nothing else. Who is trusted say the auth methods.
 */
import { hash } from 'node:crypto';
import { type DetailedPeerCertificate, TLSSocket } from 'node:tls';

/** The first is the client's own; those above it follow. */
export type Shown = readonly Uint8Array[];

export type ClientCertificates = {
  /** Undefined without TLS, empty when the client showed none. */
  shownBy(socket: object): Shown | undefined;
  /** Of the client's own certificate, decimal. */
  serialOf(socket: object): string | undefined;
};

/** A resumed session brings only the client's own certificate back, so those above it are remembered. */
export interface Chains {
  remember(chain: Shown): void;
  find(own: Uint8Array): Shown | undefined;
}

/** Chains of clients that may come back, per listener. */
const CHAINS_MAX = 4096;
/** Anybody may show a chain of 100 KiB. Three usual certificates take less than 4 KiB. */
const CHAINS_BYTES_MAX = CHAINS_MAX * 4096;

export class RecentChains implements Chains {
  readonly #chains = new Map<string, Shown>();
  #bytes = 0;

  remember(chain: Shown): void {
    const key = keyOf(chain[0]);
    this.#forget(key);
    this.#chains.set(key, chain);
    this.#bytes += bytesOf(chain);
    for (const oldest of this.#chains.keys()) {
      if (this.#chains.size <= CHAINS_MAX && this.#bytes <= CHAINS_BYTES_MAX) return;
      this.#forget(oldest);
    }
  }

  find(own: Uint8Array): Shown | undefined {
    return this.#chains.get(keyOf(own));
  }

  all(): readonly Shown[] {
    return [...this.#chains.values()];
  }

  #forget(key: string): void {
    this.#bytes -= bytesOf(this.#chains.get(key) ?? []);
    this.#chains.delete(key);
  }
}

function bytesOf(chain: Shown): number {
  return chain.reduce((sum, { length }) => sum + length, 0);
}

function keyOf(certificate: Uint8Array | undefined): string {
  return hash('sha256', certificate ?? '', 'base64');
}

export function clientCertificates(chains: Chains): ClientCertificates {
  const connections = new WeakMap<
    object,
    { readonly shown: Shown; readonly serialHex: string | undefined }
  >();

  function complete(shown: Shown, isResumed: boolean): Shown {
    const [own] = shown;
    if (own === undefined) return shown;
    const chain = (isResumed && shown.length === 1 ? chains.find(own) : undefined) ?? shown;
    if (chain.length > 1) chains.remember(chain);
    return chain;
  }

  /** Node.js decodes every field of a certificate at each call, which costs more than a request. */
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
    shownBy: (socket) => of(socket)?.shown,
    serialOf(socket) {
      const [, sign, digits] = /^(-?)(\w+)$/.exec(of(socket)?.serialHex ?? '') ?? [];
      return digits && `${sign}${BigInt(`0x${digits}`)}`;
    },
  };
}

/** Node.js orders them, and follows the first issuer of each. getPeerX509Certificate gives them all, but leaks their memory. */
function chainOf(own: DetailedPeerCertificate): Shown {
  const chain: Uint8Array[] = [];
  const seen = new Set<object>();
  // Without a certificate there is an empty object, and an authority that signed itself is above itself.
  for (let one = own; one?.raw !== undefined; one = one.issuerCertificate) {
    if (seen.has(one)) break;
    seen.add(one);
    chain.push(new Uint8Array(one.raw));
  }
  return chain;
}
