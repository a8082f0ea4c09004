/**
 * The replication network over TCP and mutual TLS 1.3. Certificates only carry keys: each side accepts what the replication set's
 * CA signed, and core decides by the pinned public key.
 */
import type { OnReadOpts } from 'node:net';
import type { Signal } from '@holdfast/core/base/env';
import { REQUEST_FRAME_BYTES_MAX } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import {
  type Connection,
  NotServing,
  PERFORMANCE_ALPN,
  type ReplicationNetwork,
  type TlsMaterial,
  UnknownAuthority,
  WAY_BACK_ALPN,
} from '@holdfast/core/replication/link/network';
import { dialTls } from '../outside/dial.ts';
import { caHint, clusterTls, NO_PROTOCOL, reasonOf } from './credentials.ts';
import { FrameSocket } from './frame-socket.ts';
import type { ClusterPort, Service } from './port.ts';

/** The TLS server name that selects the primary's service. */
export const PRIMARY_NAME = 'primary.replication.holdfast.internal';
const SUCCESSOR_NAME = 'successor.replication.holdfast.internal';
/** The server names of the other protocols. */
const NAMES = new Map([
  [PERFORMANCE_ALPN, 'performance.replication.holdfast.internal'],
  [WAY_BACK_ALPN, 'way-back.replication.holdfast.internal'],
]);
const TLS_RECORD_BYTES = 16 * 1024;
const OTHER_CA = /^(?:SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_VERIFY_LEAF_SIGNATURE|CERT_SIGNATURE_FAILURE)$/;

/** The TLS server name for a replication protocol. */
export function serverNameOf(alpn: string): string {
  return NAMES.get(alpn) ?? PRIMARY_NAME;
}

/**
 * Creates the network. `requests` is served wherever DR replication listens, with the same certificates. The "alternate" is a
 * second service on the DR port, with its own server name and certificates, which `connectAlternate` reaches.
 */
export function tlsNetwork(port: ClusterPort, requests?: Omit<Service, 'material'>): ReplicationNetwork {
  return {
    connect: (address, options, signal) => dial(address, serverNameOf(options.alpn), options, signal),
    connectAlternate: (address, options, signal) => dial(address, SUCCESSOR_NAME, options, signal),
    listen: ({ alpn, material, accept, alternate }) => {
      const service = (
        name: string,
        shown: () => TlsMaterial | undefined,
        take: (connection: Connection) => void,
      ): Service => ({
        name,
        alpn,
        material: shown,
        accept(socket, certificate) {
          const from = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
          take(new FrameSocket(socket, from, certificate, REQUEST_FRAME_BYTES_MAX));
        },
      });
      if (NAMES.has(alpn)) return port.serve([service(serverNameOf(alpn), material, accept)]);
      return port.serve([
        { ...service(PRIMARY_NAME, material, accept), unnamed: true },
        ...(requests === undefined ? [] : [{ ...requests, material }]),
        ...(alternate === undefined
          ? []
          : [service(SUCCESSOR_NAME, () => alternate.material, alternate.accept)]),
      ]);
    },
  };
}

/**
 * Opens a framed connection to the service `servername` on the cluster port at `address`. Throws NotServing if the node does not
 * offer the protocol, UnknownAuthority if its certificate is from another CA, and Fault otherwise.
 */
export async function dial(
  address: string,
  servername: string,
  options: { readonly material: TlsMaterial; readonly alpn: string; readonly timeoutMs: number },
  signal: Signal,
): Promise<Connection> {
  let connection: FrameSocket | undefined;
  const tls = {
    ...clusterTls(options.material),
    ALPNProtocols: [options.alpn, caHint(options.material.authority)],
    servername,
    ...readsInto((chunk) => connection?.feed(chunk)),
  };
  const socket = await dialTls(splitAddress(address), tls, { signal, msMax: options.timeoutMs }).catch(
    (error: NodeJS.ErrnoException) => {
      const message = `dial ${address}: ${reasonOf(error)}`;
      if (error.code === NO_PROTOCOL) throw new NotServing(message, error);
      const Failure = OTHER_CA.test(error.code ?? '') ? UnknownAuthority : Fault;
      throw new Failure(message, error);
    },
  );
  const certificate = socket.getPeerX509Certificate()?.raw;
  if (socket.alpnProtocol !== options.alpn || certificate === undefined) {
    socket.destroy();
    throw new Fault(`dial ${address}: it does not speak ${options.alpn}`);
  }
  connection = new FrameSocket(socket, address, new Uint8Array(certificate));
  return connection;
}

/**
 * Socket options that read into one reused buffer. The dialing side receives most of the data, and a stream would allocate a
 * buffer for each TLS record.
 */
function readsInto(feed: (chunk: Uint8Array) => void): { readonly onread: OnReadOpts } {
  const callback = (length: number, buffer: Uint8Array) => {
    feed(buffer.subarray(0, length));
    return true;
  };
  return { onread: { buffer: new Uint8Array(TLS_RECORD_BYTES), callback } };
}

/** Splits `host:port`, and removes the brackets of an IPv6 address. */
export function splitAddress(address: string): { host: string; port: number } {
  const at = address.lastIndexOf(':');
  return { host: address.slice(0, at).replace(/^\[|\]$/g, ''), port: Number(address.slice(at + 1)) };
}
