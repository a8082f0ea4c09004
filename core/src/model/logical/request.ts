/** Requests and responses between the kernel and the backends, independent of HTTP. */

import type { Endpoint, OperationName } from '@holdfast/api';
import type { MfaRequirement } from '@holdfast/api/mfa';
import type { Bytes } from '../../base/bytes.ts';
import type { Charge } from '../../base/charge.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Refusal } from '../../base/refusal.ts';
import type { Archive, ArchiveFile } from '../../storage/archive/archive.ts';
import type { Subscription } from '../events/event.ts';
import type { LoginIdentity } from '../identity/login.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { Forwarded } from './forwarded.ts';

export type Json = Readonly<Record<string, unknown>>;

/** The work that a request worker did on a request before it handed it to the main thread. It has stored nothing. */
export type HandedOver = {
  /** The request ID, which stays the same. */
  readonly id: string;
  /** The audit entry for the request is already written. */
  readonly isAudited: boolean;
  /** The rate limit headers, if a rate limit has already counted the request. */
  readonly rateHeaders: Readonly<Record<string, string>> | undefined;
};

export type Request = {
  /** The UUID in the response and in the audit entries. */
  readonly id: string;
  readonly operation: OperationName;
  /** The HTTP method (`PUT`), for the list of requests in flight. */
  readonly method?: string;
  /** Canonical, without leading slash: `secret/data/a`. A trailing slash stays (LIST). */
  readonly path: string;
  /** Set by the kernel, which also takes it off `path`. Absent in the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** The kernel took `namespace` from a token, a lease ID or a mount that the request is about. */
  readonly isRedirected?: true;
  /** Parsed JSON body, an empty object when there was none. */
  readonly body: Json;
  /** What it costs its caller. Absent unless it came from a client's connection. */
  readonly charge?: Charge | undefined;
  /** Warnings from parsing the request, which are added to those of the response. */
  readonly warnings?: readonly string[];
  /** The body of a snapshot upload. It is not JSON, and may have any size. */
  readonly upload?: ArchiveFile;
  readonly query: Readonly<Record<string, readonly string[]>>;
  /** X-Vault-Token or the bearer token; undefined if there is none. Secret. */
  readonly token: string | undefined;
  /** The values of X-Vault-MFA; undefined if there are none. Secret. */
  readonly mfa?: readonly string[] | undefined;
  /** What follows "Basic" in the Authorization header: the ID and secret of an OIDC client. Secret. */
  readonly basicCredentials?: string | undefined;
  /** X-Vault-Wrap-TTL in ms; undefined when not asked for. */
  readonly wrapTtlMs: number | undefined;
  /** X-Vault-Wrap-Format: jwt. */
  readonly wrapFormat: 'token' | 'jwt';
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Another cluster of the replication set has passed it on over the cluster port, as a step of a workflow. */
  readonly isFromPeer?: true;
  /** Age of the client's connection, ms. Absent where the HTTP layer could not forward the request to another cluster. */
  readonly connectedMs?: number | undefined;
  /** The serial number, in decimal, of the client certificate that the listener verified. */
  readonly clientCertificateSerial?: string | undefined;
  /**
   * The certificates that the client presented, in DER, leaf first. The client has the leaf's key, but trust is not yet checked.
   * Empty if it presented none, and absent without TLS.
   */
  readonly clientCertificates?: readonly Bytes[] | undefined;
  /**
   * The positions in `clientCertificates` that follow a comma in a proxy's header. If the proxy appends to the header, the client
   * has the key of one of these instead: see `findUnrelatedCertificate`.
   */
  readonly appendedCertificates?: readonly number[] | undefined;
  /** Headers in lower case, for audited headers and CORS. Without the token. */
  readonly headers: Readonly<Record<string, string>>;
  /** Headers with credentials for other systems, which a mount may pass through to its plugin. Secret. */
  readonly secretHeaders?: Readonly<Record<string, readonly string[] | undefined>> | undefined;
  /** Present on a performance primary, for a request that a secondary has sent. It has no `token` then. */
  readonly forwarded?: Forwarded;
  readonly handedOver?: HandedOver | undefined;
  /** The listener's settings. */
  readonly listener: {
    readonly statusEndpointsDisabled: boolean;
    readonly unauthenticatedMetrics: boolean;
    /** Its own `max_request_duration`, ms. */
    readonly requestMsMax?: number | undefined;
    /** The fields that status responses leave empty on this listener. */
    readonly redacted?: readonly string[];
    /**
     * `chroot_namespace`, with a trailing slash. The namespace header and the path are relative to it, and nothing outside it is
     * served.
     */
    readonly chroot?: string | undefined;
  };
};

/** The result of a login at an auth method. The kernel creates a token and a lease from it. */
export type Grant = {
  readonly policies: readonly string[];
  readonly displayName: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** 0 selects the default of the mount or the system. */
  readonly ttlMs: number;
  readonly maxTtlMs: number;
  readonly periodMs: number;
  readonly explicitMaxTtlMs: number;
  readonly renewable: boolean;
  readonly numUses: number;
  readonly type: 'service' | 'batch' | 'default-service' | 'default-batch' | 'default';
  readonly boundCidrs: readonly string[];
  /** The kernel narrows `boundCidrs` to the address of the login. */
  readonly isIpBound?: boolean | undefined;
  readonly noDefaultPolicy: boolean;
  /** Who logged in, for identity. If undefined, no entity is created. */
  readonly alias: { readonly name: string; readonly metadata?: Readonly<Record<string, string>> } | undefined;
  /** Custom metadata for `alias`, when this login creates it. Afterwards that belongs to operators. */
  readonly aliasCustomMetadata?: Readonly<Record<string, string>> | undefined;
  /**
   * The groups of `alias`, as its auth method names them: the entity joins the external groups with such an alias, and leaves the
   * others of the same mount. If absent, it is in none.
   */
  readonly groupAliases?: readonly string[];
  /** Kept with a service token for its renewals, and never shown. */
  readonly internal?: Json;
};

/** The mount, path and identity of a login. In a response it means that MFA requires nothing more. */
export type AdmittedLogin = {
  readonly mount: MountEntry;
  /** The path of the login request. */
  readonly path: string;
  readonly identity: LoginIdentity | undefined;
};

/** An `auth` block as clients see it, for a token that already exists. */
export type AuthBlock = {
  readonly client_token: string;
  readonly accessor: string;
  readonly policies: readonly string[];
  readonly token_policies: readonly string[];
  readonly identity_policies?: readonly string[];
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly lease_duration: number;
  readonly renewable: boolean;
  readonly entity_id: string;
  readonly token_type: 'service' | 'batch';
  readonly orphan: boolean;
  readonly mfa_requirement: null;
  readonly num_uses: number;
};

export type WrapInfo = {
  readonly token: string;
  readonly accessor: string;
  /** Seconds. */
  readonly ttl: number;
  readonly creation_time: string;
  readonly creation_path: string;
  readonly wrapped_accessor?: string;
};

/**
 * A stream of lines for a client. It starts to pass them to `take`, and calls `end` after the last. The returned function stops
 * it.
 */
export type Feed = (take: (line: string) => void, end: () => void) => () => void;

export type Response = {
  /** The default is 200 with content, and 204 without. */
  readonly status?: number;
  readonly data?: Json | null;
  /** The fields of `data` are repeated at the top level of the envelope, as Vault does for its oldest sys paths. */
  readonly topLevel?: true;
  /** The result of a login, from which the kernel creates the token. */
  readonly grant?: Grant;
  /** Set only by login MFA, when the second factor has been accepted. */
  readonly admitted?: AdmittedLogin;
  /** In place of a grant, while its second factor is missing. */
  readonly mfaRequirement?: MfaRequirement;
  /** A login is refused with this after its transaction is committed. */
  readonly refusal?: Refusal;
  /** A token that the handler created or renewed itself (auth/token/*). */
  readonly auth?: AuthBlock;
  /** The entry of that token, if it is new. */
  readonly created?: TokenEntry;
  /** A secret with a lease; `leaseDurationSeconds` alone (KV v1) creates no lease. */
  readonly lease?: {
    readonly ttlMs: number;
    readonly maxTtlMs: number;
    readonly renewable: boolean;
    readonly internal: Json;
  };
  readonly leaseDurationSeconds?: number;
  readonly leaseId?: string;
  readonly renewable?: boolean;
  /** Warnings do not count as content, and never change the status. Those of a 204 go into a header. */
  readonly warnings?: readonly string[];
  /** The response must be wrapped, whether or not the client asked for that. */
  readonly wrap?: { readonly ttlMs: number; readonly format: 'token' | 'jwt' };
  /** The accessor of a wrapped response's content, so that it can be revoked without unwrapping. For a token the kernel sets it. */
  readonly wrappedAccessor?: string;
  /** Sent in place of the envelope: bare JSON, or bytes with their content type. */
  readonly bare?: Json | readonly unknown[];
  readonly raw?: {
    readonly contentType: string;
    readonly bytes: Bytes;
    readonly archive?: Archive;
    readonly feed?: Feed;
    readonly subscription?: Subscription;
  };
  readonly headers?: Readonly<Record<string, string>>;
  /** The whole envelope: of an unwrapped response, or of a raw one that is to be wrapped. */
  readonly envelope?: Json;
  /** The path of the request that produced that response. */
  readonly wrappedAt?: string;
};

/** 204. */
export const NO_CONTENT: Response = { status: 204 };

export function isRead({ operation }: Request): boolean {
  return operation === 'read' || operation === 'list';
}

/** The `chroot_namespace` field, for clients that turn a path from the root into a header, such as the Web UI. */
export function chrootField({ listener: { chroot } }: Request): Json {
  return chroot === undefined ? {} : { chroot_namespace: chroot };
}

/** The response to a write that returns nothing: 204, with the warnings in a header and in the log. */
export function warned(warnings: readonly string[]): Response {
  return warnings.length > 0 ? { ...NO_CONTENT, warnings } : NO_CONTENT;
}

/**
 * Like `warned`, but 200 with a body if there are `released` warnings, for which a released version responded that way. Clients
 * compare the status, so a new warning always belongs in `others`.
 */
export function warnedWith200(released: readonly string[], others: readonly string[] = []): Response {
  return released.length > 0
    ? { status: 200, data: null, warnings: [...released, ...others] }
    : warned(others);
}

/** Whether the request is a recursive list. Policies and audit entries call it `scan`; for everything else it is a list. */
export function isScan({ operation, query }: Pick<Request, 'operation' | 'query'>): boolean {
  return operation === 'list' && query['scan']?.[0] === 'true';
}

/** Whether the request is a scan of an endpoint that has no recursive list. */
export function lacksScan({ fields }: Endpoint, request: Request): boolean {
  return isScan(request) && fields['scan'] === undefined;
}
