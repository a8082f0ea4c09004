/**
 * The network probes that the doctor needs. The server's implementation reports facts, and the files beside this one evaluate
 * them.
 */

import type { Json } from '../../../model/logical/request.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';

/** How the primary's API is reached and trusted. */
export type ApiAccess = Omit<ConnectOptions, 'token' | 'primaryApiAddr'> & { readonly apiAddress: string };

export type Handshake = {
  /** `TLSv1.3`. */
  readonly protocol: string;
  /** '' when none was agreed. */
  readonly alpn: string;
  readonly subject: string;
  readonly issuer: string;
  readonly names: string;
  /** SHA-256 of the certificate's public key info, hex. */
  readonly pin: string;
  /** ms since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** Why an API client would refuse the certificate. */
  readonly distrust: 'name' | 'authority' | undefined;
};

export type TraceFailure = {
  readonly hop: 'address' | 'dns' | 'route' | 'tls' | 'alpn';
  readonly cause: 'refused' | 'silent' | 'closed' | 'plain' | 'client-certificate' | 'other';
  readonly reason: string;
};

/** The trace of one connection attempt, as far as it got. */
export type Trace = {
  readonly addresses: readonly string[];
  readonly connectMs?: number;
  /** Absent after a failure, and for plain HTTP. */
  readonly handshake?: Handshake;
  readonly failure?: TraceFailure;
};

export type ApiReply = {
  readonly status: number;
  /** Empty when the body is no JSON object. */
  readonly body: Json;
  /** What the headers `Via` and `Server` say; Holdfast sends neither. */
  readonly via: string;
};

export interface Prober {
  /** Traces a connection to the API. Refusal 400 for CA certificates or a client certificate that cannot be read. */
  traceApi(access: ApiAccess): Promise<Trace>;
  /** Calls `host:port` as a secondary does, but presents no certificate and sends nothing. */
  traceCluster(address: string, alpn: string): Promise<Trace>;
  /** GET below /v1/, only to a server that `access` trusts. */
  read(access: ApiAccess, path: string, token?: string): Promise<ApiReply | TraceFailure>;
}
