/**
 * The certificates that a client showed: in the handshake of its connection, or to a proxy that passes them on.
 *
 * The handshake proves that the client has the key of the first one, and nothing else. Who is trusted say the auth methods.
 */
import { TLSSocket } from 'node:tls';

/** The first is the client's own; those above it follow. */
export type Shown = readonly Uint8Array[];

export type ClientCertificates = {
  /** Undefined without TLS, empty when the client showed none. */
  shownBy(socket: object): Shown | undefined;
};

/** A resumed session brings only the client's own certificate back, so those above it are remembered. */
export interface Chains {
  remember(chain: Shown): void;
  find(own: Uint8Array): Shown | undefined;
}

/** Chains of clients that may come back, per listener. */
const CHAINS_MAX = 4096;

export class RecentChains implements Chains {
  readonly #chains = new Map<string, Shown>();

  remember(chain: Shown): void {
    const key = keyOf(chain[0]);
    this.#chains.delete(key);
    this.#chains.set(key, chain);
    const [oldest] = this.#chains.keys();
    if (this.#chains.size > CHAINS_MAX && oldest !== undefined) this.#chains.delete(oldest);
  }

  find(own: Uint8Array): Shown | undefined {
    return this.#chains.get(keyOf(own));
  }

  all(): readonly Shown[] {
    return [...this.#chains.values()];
  }
}

function keyOf(certificate: Uint8Array | undefined): string {
  return Buffer.from(certificate ?? []).toString('latin1');
}

export function clientCertificates(chains: Chains): ClientCertificates {
  const connections = new WeakMap<object, Shown>();

  function complete(shown: Shown, isResumed: boolean): Shown {
    const [own] = shown;
    if (own === undefined) return shown;
    const chain = (isResumed && shown.length === 1 ? chains.find(own) : undefined) ?? shown;
    if (chain.length > 1) chains.remember(chain);
    return chain;
  }

  return {
    shownBy(socket) {
      if (!(socket instanceof TLSSocket)) return undefined;
      const known = connections.get(socket);
      if (known !== undefined) return known;
      const shown = complete(chainOf(socket), socket.isSessionReused());
      connections.set(socket, shown);
      return shown;
    },
  };
}

/** Node.js orders them, and follows the first issuer of each. getPeerX509Certificate gives them all, but leaks their memory. */
function chainOf(socket: TLSSocket): Shown {
  const chain: Uint8Array[] = [];
  const seen = new Set<object>();
  // Without a certificate there is an empty object, and an authority that signed itself is above itself.
  for (let one = socket.getPeerCertificate(true); one?.raw !== undefined; one = one.issuerCertificate) {
    if (seen.has(one)) break;
    seen.add(one);
    chain.push(new Uint8Array(one.raw));
  }
  return chain;
}

/**
 * What a proxy wrote into a header: PEM or base64, also percent-encoded, between colons (RFC 9440), or without the lines
 * that begin and end PEM. Several certificates are PEM blocks or parted by commas. Undefined when it is none of this.
 */
export function certificatesInHeader(value: string): Shown | undefined {
  const plain = value.includes('%') ? percentDecoded(value) : value;
  if (plain === undefined) return undefined;
  const parts = plain
    .split(/-----(?:BEGIN|END) [A-Z ]+-----|,/)
    .map((part) => part.replaceAll(/[\s:"]|\\n/g, ''))
    .filter((part) => part !== '');
  if (!parts.every((part) => /^[A-Za-z0-9+/_-]+={0,2}$/.test(part))) return undefined;
  return parts.map((part) => new Uint8Array(Buffer.from(part, 'base64')));
}

function percentDecoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    // decodeURIComponent says only by throwing that something is not encoded so.
    return undefined;
  }
}
