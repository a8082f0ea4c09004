/** Interfaces to external services: HTTP servers such as token issuers, cloud APIs, databases, directories and plugins. */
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
  /** A binary body, in place of `body`. */
  readonly bytes?: Bytes;
  /** The CAs that may have issued the server's certificate, in PEM. The default is the system's trust store. */
  readonly caPem?: string;
  /** Accepts any certificate and follows no redirect. Only for a request without secrets whose response is just a hint. */
  readonly unverified?: true;
  /** A redirect is returned, not followed: only the server of `url` may respond. */
  readonly followsNoRedirect?: true;
  /** The body holds a stored secret, so it follows no redirect to another server. */
  readonly hasSecretBody?: boolean;
  /** The request is safe to repeat, so it may use a cached connection. */
  readonly isRepeatable?: true;
  /** The maximum size of the response, bytes. The default is HTTP_REPLY_BYTES_MAX. */
  readonly replyBytesMax?: number;
};

export type StreamRequest = Pick<OutboundRequest, 'method' | 'url' | 'headers' | 'body'> & {
  /** TLS settings in PEM. `serverName` is the name that the server's certificate must have. */
  readonly tls: { readonly [name in 'ca' | 'cert' | 'key' | 'serverName']: string | undefined } & {
    readonly skipVerify: boolean;
  };
  /**
   * Requests with the same signal run one after another on one connection, until it is aborted. They must have the same origin
   * and `tls`.
   */
  readonly connection?: Signal | undefined;
};

export type StreamReply = Omit<HttpReply, 'body'> & { readonly body: AsyncIterable<Bytes> };

export type HttpReply = {
  readonly status: number;
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
};

/** The service account files that Kubernetes mounts into this server's pod. Undefined outside a pod. */
export type PodFiles = {
  /** The CAs of the API server. */
  readonly caPem: string | undefined;
  /** The token of the server's own service account. Secret, and rotated about every hour. */
  readonly token: string | undefined;
};

/** A host that an ACME client claims. `resolver` is address and port of a DNS server, or '' for that of the system. */
export type ClaimedHost = {
  readonly host: string;
  readonly resolver: string;
  /** Addresses and CIDR ranges that may be connected to, redirects included. Without any, all but loopback are permitted. */
  readonly permitted?: readonly string[];
  readonly excluded?: readonly string[];
  /** Loopback counts as permitted while no range is named. */
  readonly allowsLoopback?: boolean;
};

/** The network lookups that validate ACME challenges. Each throws Error with a reason that the client may see. */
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
  /** Gets an access token. From Application Default Credentials. Throws Fault with a reason that may be shown. */
  token(scopes: readonly string[]): Promise<GoogleToken>;
}

export interface Outside {
  /** Absent for the mounts of tenants, and in an environment without Google. */
  readonly google?: AmbientGoogle | undefined;
  /** Absent in an environment without AWS. */
  readonly aws?: Aws;
  /** Absent in an environment without a network. */
  readonly validation?: AcmeValidation;
  /** Absent where the server must not reach any database, as in the copy for a drill. */
  readonly databases?: Databases;
  /** Absent in an environment without LDAP. */
  readonly directories?: Directories;
  /** Absent without `plugin_directory`, and in an isolated copy. */
  readonly plugins?: Plugins | undefined;
  podFiles(): Promise<PodFiles>;
  /**
   * Sends an HTTP request, and follows redirects. Throws Error if there is no response, it is too long, or the signal is aborted;
   * the reason is safe to show, and has no headers or bodies. A Fault other than an Outage is final.
   */
  http(request: OutboundRequest, signal: Signal, connectionOwner?: ConnectionOwner): Promise<HttpReply>;
  /**
   * Sends a request and streams its response, which may have any size. It follows no redirect. The connection lasts until the
   * body is read, or the signal is aborted. The call and the body throw Fault with a reason that is safe to show. Absent in an
   * environment without a network.
   */
  stream?(request: StreamRequest, signal: Signal): Promise<StreamReply>;
}

/** The default limit of a response: far above any key set, discovery document or token review. */
export const HTTP_REPLY_BYTES_MAX = 1024 * 1024;

/** Masks the `user:password@` of a URL, for errors and logs. In a malformed URL, everything up to the last "@" is masked. */
export function redactedUrl(url: string): string {
  const begin = /^\s*[a-z]+:\/\//i.exec(url)?.[0] ?? '';
  const rest = url.slice(begin.length);
  const isBare = !rest.includes('@') || /^[^/?#@:]*[/?#]/.test(rest);
  return isBare ? url : `${begin}***${rest.slice(rest.lastIndexOf('@'))}`;
}
