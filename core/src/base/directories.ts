/** LDAP directories. Core writes the filters and changes; the server's I/O layer has the sockets and the encoding. */
import type { Bytes } from './bytes.ts';
import type { ConnectionOwner } from './connection-owner.ts';
import type { FailureKind } from './databases.ts';
import type { Signal } from './env.ts';

export type TlsVersion = 'tls10' | 'tls11' | 'tls12' | 'tls13';

export type DirectoryTarget = {
  /** `ldap://` or `ldaps://`, each with a host. The first that responds is used. */
  readonly urls: readonly string[];
  readonly startTls: boolean;
  /** PEM texts are empty when they were not given. */
  readonly tls: {
    readonly ca: string;
    readonly certificate: string;
    readonly key: string;
    readonly skipsVerify: boolean;
    readonly minVersion: TlsVersion;
    readonly maxVersion: TlsVersion;
  };
  /** The connect timeout for each URL, including its TLS handshake. */
  readonly connectMs: number;
  readonly requestMs: number;
};

export type Search = {
  readonly base: string;
  readonly scope: 'base' | 'one' | 'sub';
  /** A search filter (RFC 4515). */
  readonly filter: string;
  readonly attributes: readonly string[];
  readonly aliases: 'never' | 'search' | 'find' | 'always';
  /** 0 asks for all entries at once. */
  readonly pageSize: number;
};

/** The names of the attributes are in lower case. */
export type Entry = { readonly dn: string; readonly attributes: ReadonlyMap<string, readonly Bytes[]> };

export type Attribute = { readonly name: string; readonly values: readonly Bytes[] };
export type Modification = Attribute & { readonly operation: 'add' | 'delete' | 'replace' };

export type Change = { readonly dn: string } & (
  | { readonly kind: 'add'; readonly attributes: readonly Attribute[] }
  | { readonly kind: 'modify'; readonly modifications: readonly Modification[] }
  | { readonly kind: 'delete' }
);

/** One connection, which is never opened again. Each call rejects with DirectoryFailure. */
export type DirectorySession = {
  /**
   * Binds as `name`. An empty name or password is denied without being sent, because servers treat either as an anonymous bind
   * (RFC 4513 section 5.1).
   */
  readonly bind: (name: string, password: string) => Promise<void>;
  readonly bindAnonymously: () => Promise<void>;
  /** The bound account as `dn:DN` or `u:NAME`, where the directory supports WHO_AM_I. */
  readonly whoAmI: () => Promise<string>;
  /** All matching entries, or a failure. Referrals are not followed. */
  readonly search: (search: Search) => Promise<readonly Entry[]>;
  readonly change: (change: Change) => Promise<void>;
};

export interface Directories {
  /** Runs `work` on a connection. The session ends when `work` does, or when the signal is aborted. */
  session<T>(
    target: DirectoryTarget,
    signal: Signal,
    work: (session: DirectorySession) => Promise<T>,
    connectionOwner?: ConnectionOwner,
  ): Promise<T>;
  /** Why a client certificate and its key are unusable; undefined when they are a pair. */
  keyPairProblem(certificate: string, key: string): Promise<string | undefined>;
}

/** The OID of the "Who am I?" operation (RFC 4532). */
export const WHO_AM_I = '1.3.6.1.4.1.4203.1.11.3';

/** Result codes of RFC 4511 appendix A. */
export const RESULT = {
  sizeLimitExceeded: 4,
  referral: 10,
  noSuchAttribute: 16,
  constraintViolation: 19,
  noSuchObject: 32,
  invalidDnSyntax: 34,
  inappropriateAuthentication: 48,
  invalidCredentials: 49,
  busy: 51,
  unavailable: 52,
  unwillingToPerform: 53,
  entryAlreadyExists: 68,
} as const;

export class DirectoryFailure extends Error {
  override readonly name = 'DirectoryFailure';
  readonly kind: FailureKind;
  /** The LDAP result code, if the directory responded. */
  readonly code: number | undefined;
  constructor(kind: FailureKind, message: string, code?: number) {
    super(message);
    this.kind = kind;
    this.code = code;
  }
}

/** Whether `failure` is a DirectoryFailure of one of these kinds. */
export function failedAs(failure: unknown, ...kinds: readonly FailureKind[]): failure is DirectoryFailure {
  return failure instanceof DirectoryFailure && kinds.includes(failure.kind);
}

/** Whether `failure` is a DirectoryFailure with one of these LDAP result codes. */
export function hasResult(failure: unknown, ...codes: readonly number[]): failure is DirectoryFailure {
  return failure instanceof DirectoryFailure && failure.code !== undefined && codes.includes(failure.code);
}
