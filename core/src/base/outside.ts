/** What stands beyond this cluster: issuers of tokens, reviewers of tokens, and the like. */
import type { Aws } from './aws.ts';
import type { Bytes } from './bytes.ts';
import type { ConnectionOwner } from './connection-owner.ts';
import type { Databases } from './databases.ts';
import type { Directories } from './directories.ts';
import type { Signal } from './env.ts';
import type { Plugins } from './plugins.ts';

export type OutboundRequest = {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** `https://` or `http://`. Its `user:password@` is sent as basic authentication: show it with `redactedUrl`. */
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** A body that is no text, in place of `body`. */
  readonly bytes?: Bytes;
  /** PEM of the authorities that the server's certificate may come from; the system's when absent. */
  readonly caPem?: string;
  /** Takes any certificate, and follows no redirect: for a question without secrets whose answer is only a hint. */
  readonly unverified?: true;
  /** A redirect is the answer: only the server of `url` may give one. */
  readonly followsNoRedirect?: true;
  /** The body holds a stored secret, so it follows no redirect to another server. */
  readonly hasSecretBody?: boolean;
  /** It does no harm if it arrives twice, so it may use a kept connection. */
  readonly isRepeatable?: true;
  /** Longest answer that is taken, bytes; HTTP_REPLY_BYTES_MAX when absent. */
  readonly replyBytesMax?: number;
};

export type StreamRequest = Pick<OutboundRequest, 'method' | 'url' | 'headers' | 'body'> & {
  /** PEM, except for the name that the server's certificate must have. */
  readonly tls: { readonly [name in 'ca' | 'cert' | 'key' | 'serverName']: string | undefined } & {
    readonly skipVerify: boolean;
  };
  /** Requests with the same signal take turns on one connection, until it is aborted. They must have the same origin and `tls`. */
  readonly connection?: Signal | undefined;
};

export type StreamReply = Omit<HttpReply, 'body'> & { readonly body: AsyncIterable<Bytes> };

export type HttpReply = {
  readonly status: number;
  /** In lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
};

/** What Kubernetes lays into the pod that this server runs in: nothing outside of one. */
export type PodFiles = {
  /** The authorities of the API server. */
  readonly caPem: string | undefined;
  /** Of the server's own service account. Secret, and replaced every hour or so. */
  readonly token: string | undefined;
};

/** A host that an ACME client claims. `resolver` is address and port of a DNS server, or '' for that of the system. */
export type ClaimedHost = {
  readonly host: string;
  readonly resolver: string;
  /** Addresses and CIDR ranges to connect to, redirects included. None permits all but loopback. */
  readonly permitted?: readonly string[];
  readonly excluded?: readonly string[];
  /** Loopback counts as permitted while no range is named. */
  readonly allowsLoopback?: boolean;
};

/** The looks that ACME challenges need. Each throws Error with a reason that the client may see. */
export interface AcmeValidation {
  /** The body of a 200 from port 80, after redirects. */
  page(claimed: ClaimedHost, path: string, signal: Signal): Promise<string>;
  /** The TXT records of the name. */
  records(claimed: ClaimedHost, signal: Signal): Promise<readonly string[]>;
  /** The certificate that port 443 shows for the protocol acme-tls/1, DER. */
  certificate(claimed: ClaimedHost, signal: Signal): Promise<Bytes>;
}

/** Secret. `expiresAt` is ms since 1970, or 0 when it is unknown. */
export type GoogleToken = { readonly token: string; readonly expiresAt: number };

/** The server's own credentials for Google. */
export interface AmbientGoogle {
  /** Secret. Undefined unless `path` is a small file that the server can read. */
  keyFile(path: string): Promise<Bytes | undefined>;
  /** From Application Default Credentials. Throws Fault with a reason that may be shown. */
  token(scopes: readonly string[]): Promise<GoogleToken>;
}

export interface Outside {
  /** Absent for the mounts of tenants, and in a world without Google. */
  readonly google?: AmbientGoogle | undefined;
  /** Absent in a world without AWS. */
  readonly aws?: Aws;
  /** Absent in a world without a network. */
  readonly validation?: AcmeValidation;
  /** Absent where this vault may touch no database, as in a copy for a drill. */
  readonly databases?: Databases;
  /** Absent in a world without LDAP. */
  readonly directories?: Directories;
  /** Absent without `plugin_directory`, and in an isolated copy. */
  readonly plugins?: Plugins | undefined;
  podFiles(): Promise<PodFiles>;
  /**
   * Asks a server. Redirects are followed. Throws Error with a reason that may be shown, without headers and
   * bodies, when there is no answer, when it is too long, or when the signal is aborted. A Fault other than an Outage is final.
   */
  http(question: OutboundRequest, signal: Signal, keeper?: ConnectionOwner): Promise<HttpReply>;
  /**
   * One request whose answer may have any size. It follows no redirect. The connection lasts until the body is read, or the signal
   * is aborted. Throws Fault with a reason that may be shown, as does the body. Absent in a world without a network.
   */
  stream?(question: StreamRequest, signal: Signal): Promise<StreamReply>;
}

/** No key set, discovery document or token review comes near it. */
export const HTTP_REPLY_BYTES_MAX = 1024 * 1024;

/** `url` for errors and logs, without its `user:password@`. A malformed one loses all up to its last "@". */
export function redactedUrl(url: string): string {
  const begin = /^\s*[a-z]+:\/\//i.exec(url)?.[0] ?? '';
  const rest = url.slice(begin.length);
  const isBare = !rest.includes('@') || /^[^/?#@:]*[/?#]/.test(rest);
  return isBare ? url : `${begin}***${rest.slice(rest.lastIndexOf('@'))}`;
}
