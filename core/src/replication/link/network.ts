/**
 * The network as replication sees it: mutually authenticated connections that carry whole frames. server/src/cluster
 * implements it over TLS 1.3, and tests in memory.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Certificate } from '../../base/crypto.ts';
import type { Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';

/** A cluster may listen for several protocols at once, each with its own certificates. */
export const PERFORMANCE_ALPN = 'replication_performance_v1';
/** Only a handshake, with which a primary shows that it reaches a secondary. */
export const WAY_BACK_ALPN = 'replication_way_back_v1';

export type TlsMaterial = {
  /** The certificate that this side presents. */
  readonly identity: Certificate;
  /** DER of the one CA that must have signed the peer's certificate. */
  readonly authority: Bytes;
  /**
   * Retired material, which a listener presents instead to a caller that trusts one of its CAs. Such a caller may have stolen its
   * certificate.
   */
  readonly retired?: readonly TlsMaterial[] | undefined;
};

/** The peer was reached, and has no certificate from the CA that the caller trusts. */
export class UnknownAuthority extends Fault {}

/** The peer was reached, and does not serve the protocol now. Every healthy standby node responds this way. */
export class NotServing extends Fault {}

/** Selects the TLS material that a listener presents to a caller that `trusts` one CA. */
export function materialFor(material: TlsMaterial, trusts: (authority: Bytes) => boolean): TlsMaterial {
  return [material, ...(material.retired ?? [])].find(({ authority }) => trusts(authority)) ?? material;
}

/** Memory that a connection reuses for large frames. A frame that is sent from it is recycled by the connection. */
export interface FrameBuffers {
  /** Returns an uninitialized buffer, or undefined for a length that is not worth pooling. */
  take(length: number): Bytes | undefined;
  /** Releases the received frame that contains `part`, which must not be read again. Other memory is ignored. */
  recycle(part: Bytes): void;
}

export interface Connection {
  /** `host:port` of the peer. */
  readonly remoteAddress: string;
  /** DER of the peer's leaf certificate. */
  readonly peerCertificate: Bytes;
  readonly buffers?: FrameBuffers;
  /** Resolves when the frame is queued and the connection can accept another; rejects with Fault once closed. */
  send(frame: Bytes): Promise<void>;
  /** The next frame, or undefined when the connection has ended. One caller at a time. */
  receive(): Promise<Bytes | undefined>;
  /** Whether `receive` would return a frame without waiting. */
  hasFrame(): boolean;
  /** Ends both directions. Idempotent. */
  close(): void;
  /**
   * Payload bytes that the network has taken and delivered so far. Both grow within a large frame, which distinguishes a slow
   * link from a dead one.
   */
  readonly bytesSent: number;
  readonly bytesReceived: number;
}

export interface Listener {
  /** Stops listening and closes the accepted connections. */
  close(): Promise<void>;
}

/** A second certificate on a listener's port, presented to callers of `connectAlternate`. */
export type AlternateIdentity = {
  readonly material: TlsMaterial;
  /** Owns the connection from then on. */
  readonly accept: (connection: Connection) => void;
};

export interface ReplicationNetwork {
  /** Opens a connection to `host:port`. Rejects with Fault (unreachable, handshake refused, timed out). */
  connect(
    address: string,
    options: { readonly material: TlsMaterial; readonly alpn: string; readonly timeoutMs: number },
    signal: Signal,
  ): Promise<Connection>;
  /**
   * Like `connect`, but reaches the listener's `alternate` identity, and fails when it has none. Absent in a network
   * without load balancers, where an address always leads to the same cluster.
   */
  connectAlternate?(
    address: string,
    options: { readonly material: TlsMaterial; readonly alpn: string; readonly timeoutMs: number },
    signal: Signal,
  ): Promise<Connection>;
  /**
   * Accepts connections on the cluster address. `material` is called for each connection; undefined rejects it.
   * `accept` owns the connection from then on.
   */
  listen(options: {
    readonly alpn: string;
    readonly material: () => TlsMaterial | undefined;
    readonly accept: (connection: Connection) => void;
    readonly alternate?: AlternateIdentity | undefined;
  }): Promise<Listener>;
}
