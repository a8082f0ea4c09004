/**
 * External plugins, built with the SDK of Vault or OpenBao. Core decides when one runs and what it may see; the edge (the
 * server's I/O layer) has the files, processes and gRPC.
 *
 * Durations are ms, and 0 means unset. Times are ms since 1970. Documents keep their numbers as `parseJsonExact` does. No call
 * has a deadline of its own: it rejects with the reason of its signal, or with PluginFailure.
 */
import type { Bytes } from './bytes.ts';
import type { Signal } from './env.ts';

export type PluginDocument = Readonly<Record<string, unknown>>;
export type PluginLabels = Readonly<Record<string, string>>;
/** Names are passed unchanged. Plugins look them up in Go's spelling, such as `X-Forwarded-For`. */
export type PluginHeaders = Readonly<Record<string, readonly string[]>>;

/** `command` names a file in `plugin_directory`. `sha256` is hexadecimal. */
export type PluginBinary = { readonly command: string; readonly sha256: string };

export type PluginLaunch = PluginBinary & {
  /** The plugin's name, for the log. */
  readonly name: string;
  readonly args: readonly string[];
  /** `NAME=value`. Secret. */
  readonly env: readonly string[];
};

export type BinaryProblem = {
  /** `refused`: outside the directory, unreadable, or with a wrong owner or mode. */
  readonly kind: 'missing' | 'checksum' | 'not-executable' | 'refused';
  readonly message: string;
};

/** Why a start fails when the binary expects another handshake. */
export const WRONG_PROTOCOL = {
  backend: 'the binary is not a secrets engine or auth method',
  database: 'the binary is not a database plugin',
} as const;

export interface Plugins {
  /**
   * Returns why the binary cannot run on this node, if it cannot. It executes nothing, and hashes a file again only after a
   * change.
   */
  check(binary: PluginBinary): Promise<BinaryProblem | undefined>;
  /** Names of the proxy variables that the server has, and the plugin would not get. */
  withheldProxies(launch: PluginLaunch): readonly string[];
  /**
   * Starts a secrets engine or auth method plugin. The process is killed when `until` is aborted. The start has its own deadline,
   * and fails for a database plugin.
   */
  startBackend(launch: PluginLaunch, until: Signal): Promise<BackendProcess>;
  /** Like `startBackend`, for a database plugin. */
  startDatabase(launch: PluginLaunch, until: Signal): Promise<DatabaseProcess>;
}

export interface PluginProcess {
  /** Whether one process can serve several mounts or connections. */
  readonly multiplexes: boolean;
  /** Resolves with a reason that may be shown, once the process is gone. It never rejects. */
  readonly exited: Promise<string>;
  /** The gRPC health check. */
  ping(signal: Signal): Promise<void>;
  /** Fails all calls and callbacks at once, kills the process and its children, and waits for `exited`. */
  kill(): Promise<void>;
}

export interface BackendProcess extends PluginProcess {
  /** The plugin may call `host` from now until `cleanup`, a failure of this call, or its exit. */
  setup(setup: BackendSetup, signal: Signal): Promise<PluginBackend>;
}

export interface DatabaseProcess extends PluginProcess {
  /** A new instance, which the plugin creates with the first call. */
  open(): PluginDatabase;
}

export class PluginFailure extends Error {
  override readonly name = 'PluginFailure';
  /**
   * `unreached`: the plugin did not start, or the call was not sent. `refused`: it returned an error, whose text is the message.
   * `unknown`: it exited or sent a malformed response, and may have done the work.
   */
  readonly kind: 'unreached' | 'refused' | 'unknown';
  constructor(kind: PluginFailure['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

export type BackendSetup = {
  readonly uuid: string;
  /** The mount's options, with `plugin_name`, `plugin_type` and `plugin_version`. */
  readonly config: PluginLabels;
  /** Without it each callback fails, which is enough to learn the type and version. */
  readonly host?: PluginHost | undefined;
};

/** The patterns are the SDK's: a trailing `*` makes a prefix, and `+` is one segment. Storage paths are prefixes. */
export type SpecialPaths = {
  readonly [name in
    | 'root'
    | 'unauthenticated'
    | 'localStorage'
    | 'sealWrapStorage'
    | 'writeForwardedStorage'
    | 'binary']: readonly string[];
};

/** One mount in a plugin's process. */
export interface PluginBackend {
  readonly type: 'secret' | 'auth' | 'unknown';
  /** Self-reported, or empty. */
  readonly version: string;
  readonly paths: SpecialPaths;
  initialize(signal: Signal): Promise<PluginError | undefined>;
  handle(request: PluginRequest, signal: Signal): Promise<PluginReply>;
  exists(request: PluginRequest, signal: Signal): Promise<PluginExistence>;
  invalidate(key: string, signal: Signal): Promise<void>;
  /** Shuts the backend down. Its callbacks stop working, even if this call fails. */
  cleanup(signal: Signal): Promise<void>;
}

/** The plugin error kinds, indexed by the SDK's numbers. */
export const PLUGIN_ERROR_KINDS = [
  'unknown',
  'user',
  'internal',
  'coded',
  'bad-request',
  'unsupported-operation',
  'unsupported-path',
  'invalid-request',
  'permission-denied',
  'authorization-pending',
  'unrecoverable',
] as const;

export type PluginError = {
  readonly kind: (typeof PLUGIN_ERROR_KINDS)[number];
  readonly message: string;
  /** The HTTP status of a `coded` error, unchecked. */
  readonly code: number;
};

/** `T` with every field optional. As in the protocol, an absent field is empty, zero or false. */
export type Sparse<T> = { readonly [name in keyof T]?: T[name] | undefined };

/** The result of a request. It may have a response, an error, both or neither. */
export type PluginReply = Sparse<{ response: PluginResponse; error: PluginError }>;
export type PluginExistence = Sparse<{ checkFound: boolean; exists: boolean; error: PluginError }>;

export type PluginRequest = {
  /** The SDK's name: `create`, `read`, `list`, `help`, `renew`, `revoke`, `rollback`, `alias-lookahead` and so on. */
  readonly operation: string;
  /** The path relative to the mount. */
  readonly path: string;
} & Sparse<{
  id: string;
  data: PluginDocument;
  secret: PluginSecret;
  auth: PluginAuth;
  headers: PluginHeaders;
  /** Vault sends a salted hash, never the token. */
  clientToken: string;
  clientTokenAccessor: string;
  clientTokenRemainingUses: number;
  displayName: string;
  mountPoint: string;
  mountType: string;
  mountAccessor: string;
  wrapInfo: Sparse<{ ttlMs: number; format: string }>;
  entityId: string;
  unauthenticated: boolean;
  /** `peerCertificates` are DER, the leaf first, and absent without TLS. */
  connection: Sparse<{ remoteAddress: string; remotePort: number; peerCertificates: readonly Bytes[] }>;
}>;

export type PluginResponse = Sparse<{
  secret: PluginSecret;
  auth: PluginAuth;
  data: PluginDocument;
  redirect: string;
  warnings: readonly string[];
  wrapInfo: PluginWrapInfo;
  headers: PluginHeaders;
}>;

export type PluginLease = Sparse<{
  ttlMs: number;
  maxTtlMs: number;
  renewable: boolean;
  incrementMs: number;
  issuedAt: number;
}>;

export type PluginSecret = Sparse<{ lease: PluginLease; internal: PluginDocument; leaseId: string }>;

/** The plugin token types, indexed by the SDK's numbers. */
export const PLUGIN_TOKEN_TYPES = [
  'default',
  'service',
  'batch',
  'default-service',
  'default-batch',
] as const;

export type PluginAuth = Sparse<{
  lease: PluginLease;
  internal: PluginDocument;
  displayName: string;
  policies: readonly string[];
  tokenPolicies: readonly string[];
  identityPolicies: readonly string[];
  noDefaultPolicy: boolean;
  metadata: PluginLabels;
  accessor: string;
  periodMs: number;
  explicitMaxTtlMs: number;
  numUses: number;
  entityId: string;
  alias: PluginAlias;
  groupAliases: readonly PluginAlias[];
  boundCidrs: readonly string[];
  tokenType: (typeof PLUGIN_TOKEN_TYPES)[number];
}>;

export type PluginWrapInfo = Sparse<{
  ttlMs: number;
  token: string;
  accessor: string;
  createdAt: number;
  wrappedAccessor: string;
  format: string;
  creationPath: string;
}>;

export type PluginGroup = Sparse<{ id: string; name: string; metadata: PluginLabels; namespaceId: string }>;
export type PluginAlias = PluginGroup &
  Sparse<{ mountType: string; mountAccessor: string; customMetadata: PluginLabels; local: boolean }>;
export type PluginEntity = PluginGroup & Sparse<{ aliases: readonly PluginAlias[]; disabled: boolean }>;

export type PluginEvent = { readonly type: string } & Sparse<{
  id: string;
  metadata: PluginDocument;
  entityIds: readonly string[];
  note: string;
}>;

/** The bits of `replicationState`. */
export const REPLICATION_STATE = {
  performancePrimary: 0x20,
  performanceSecondary: 0x40,
  drPrimary: 0x100,
  performanceDisabled: 0x1000,
  drDisabled: 0x2000,
} as const;

/** The storage callbacks of a plugin. Keys are the plugin's own, unchecked. The edge declines OpenBao's transactions. */
export interface PluginStorage {
  get(key: string): Promise<Bytes | undefined>;
  put(key: string, value: Bytes, sealWrap: boolean): Promise<void>;
  delete(key: string): Promise<void>;
  /** The sorted names directly below `prefix`, folders with their `/`. A page has those after `after`; its `limit` may be Infinity. */
  list(prefix: string, page?: { readonly after: string; readonly limit: number }): Promise<readonly string[]>;
}

export type PluginMountInfo = {
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  readonly isLocal: boolean;
  /** The mount is being removed. */
  readonly isTainted: boolean;
};

/**
 * The callbacks of one mount's plugin. The plugin receives the message of any error that they throw. The edge limits their
 * concurrency, and itself handles the callbacks for the version, mlock, caching, observations and Vault Enterprise's rotation
 * jobs.
 */
export interface PluginHost {
  readonly storage: PluginStorage;
  mount(): Promise<PluginMountInfo>;
  /** The SDK calls this in every request. */
  replicationState(): Promise<number>;
  cluster(): Promise<{ readonly id: string; readonly name: string }>;
  entity(id: string): Promise<PluginEntity | undefined>;
  groups(entityId: string): Promise<readonly PluginGroup[]>;
  password(policy: string): Promise<string>;
  wrap(data: PluginDocument, ttlMs: number): Promise<PluginWrapInfo>;
  identityToken(audience: string, ttlMs: number): Promise<{ readonly token: string; readonly ttlMs: number }>;
  event(event: PluginEvent): Promise<void>;
}

/** The database credential types, indexed by the SDK's numbers. */
export const CREDENTIAL_TYPES = ['password', 'rsa_private_key', 'client_certificate'] as const;
type CredentialType = (typeof CREDENTIAL_TYPES)[number];
type Statements = { readonly statements: readonly string[] };

export type NewPluginUser = Statements & {
  readonly displayName: string;
  readonly roleName: string;
  readonly expiresAt: number;
  readonly rollbackStatements: readonly string[];
} & Sparse<{ credentialType: CredentialType; password: string; publicKey: Bytes; subject: string }>;

export type PluginUserChange = { readonly username: string } & Sparse<{
  credentialType: CredentialType;
  password: Statements & { readonly value: string };
  publicKey: Statements & { readonly value: Bytes };
  expiration: Statements & { readonly value: number };
  selfManagedPassword: string;
}>;

/** One connection in a database plugin's process (dbplugin v5). */
export interface PluginDatabase {
  /** Returns the configuration to store. Its numbers travel as doubles, and an integer that no double holds as a string. */
  initialize(config: PluginDocument, verifies: boolean, signal: Signal): Promise<PluginDocument>;
  /** Returns the user's name. */
  newUser(user: NewPluginUser, signal: Signal): Promise<string>;
  updateUser(change: PluginUserChange, signal: Signal): Promise<void>;
  deleteUser(username: string, statements: readonly string[], signal: Signal): Promise<void>;
  /** Such as `redis`. It works before `initialize`, as does `version`. */
  type(signal: Signal): Promise<string>;
  /** Self-reported, or empty. */
  version(signal: Signal): Promise<string>;
  close(signal: Signal): Promise<void>;
}
