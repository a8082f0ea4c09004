/**
 * A delegate is a backend whose mounts hand their requests to another process, an external plugin. Its handler has two steps:
 * `prepare` builds the input, and `call` sends it to the process. That process knows the paths, and commits its own writes. So
 * the kernel authorizes a request and spends its token use before the handler's `call`, and does neither again afterwards.
 */
import type { Env, Signal } from '../../base/env.ts';
import type { PluginReply, PluginRequest } from '../../base/plugins.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import type { Context, Route } from './context.ts';
import type { ExternalContext } from './external-call.ts';
import type { ForwardedClient } from './forwarded.ts';
import type { MountInstance } from './instance.ts';
import type { Json, Request } from './request.ts';

/** The facts that the kernel needs before it lets a write or a login run. */
export type Probe = {
  /** The write needs `create` instead of `update`. */
  readonly creates: boolean;
  /** The user whom invalid credentials would lock out. */
  readonly user: string | undefined;
};

export type Delegate = {
  /**
   * Returns the route of a request. Undefined while the process is not running, because only it knows which paths need which
   * access.
   */
  routeOf(instance: MountInstance, mount: MountEntry, request: Request): Route | undefined;
  /** The placeholder route until `resolve` has returned. It has no handlers. */
  readonly unresolved: Route;
  /** Starts the process and returns the route. If the start fails, the route refuses with the reason. */
  resolve(external: ExternalContext, mount: MountEntry, request: Request): Promise<Route>;
  /** Asks the process about a request, without side effects. `input` is from the handler's `prepare`. */
  probe(external: ExternalContext, input: unknown, wantsUser: boolean): Promise<Probe>;
  /** Whether the call may have written to storage. `result` is from the handler's `call`. */
  mayHaveWritten(result: unknown): boolean;
  /** Revokes a secret that got no lease. It never rejects. */
  abandon(instance: MountInstance, result: unknown): Promise<void>;
  /** Like `abandon`, for a secret that the performance primary has issued. */
  abandonIssued(instance: MountInstance, mount: MountEntry, request: Request, internal: Json): Promise<void>;
  /** Like `Route.roleOf`. It waits only briefly, and starts no process. */
  roleOf(instance: MountInstance, mount: MountEntry, request: Request): Promise<string | undefined>;
  /** Describes the client of a request that a performance secondary forwards. */
  describeClient(context: Context): Promise<ForwardedClient>;
  /** Sends the process a request that comes from no client. */
  send(instance: MountInstance, signal: Signal, request: PluginRequest): Promise<PluginReply>;
  help(external: ExternalContext, mount: MountEntry, request: Request): Promise<Json>;
  /** The process's OpenAPI document, with paths relative to the mount. Undefined while the process is unavailable. */
  openApi(instance: MountInstance): Promise<Json | undefined>;
};

/**
 * The services that the active node provides to the callbacks of such a process, which arrive at any time and belong to no
 * request.
 */
export type Hosting = {
  readonly env: Env;
  /** The store. A write of key material returns only when the DR secondaries have it. */
  readonly store: Store;
  /**
   * Like `store`, for a call that `admits` has accepted: it refuses no write because too few secondaries are connected. After the
   * commit it may still reject with status 504.
   */
  readonly admittedStore: Store;
  /** False while the write lease has lapsed. */
  mayWrite(): boolean;
  readonly apiAddress: string;
  /** Whether the writes of a call that begins now could be stored, and be as durable as the mount asks. */
  admits(mount: MountEntry): Promise<boolean>;
  /** Reports that a call may have changed an external system without storing the result. */
  interrupted(instance: MountInstance): void;
  /**
   * Call it before these keys of the mount are used. Throws Refusal 503 if one is key material that the secondaries must have,
   * and lack.
   */
  awaitKeys(instance: MountInstance, keys: readonly string[]): Promise<void>;
  readonly performance: {
    mode(): 'disabled' | 'primary' | 'secondary' | 'bootstrapping';
    isPartial(): boolean;
  };
  /** Returns the replication state as Vault's bit mask (`REPLICATION_STATE`). */
  replicationState(): number;
  /** Sends a renewal or revocation to the plugin on the performance primary. */
  callPrimary(instance: MountInstance, request: PluginRequest): Promise<PluginReply>;
  /** Calls `changed` with the storage keys of each commit, until `until` is aborted. */
  watch(until: Signal, changed: (keys: readonly string[]) => void): void;
  tokens(): TokenDeps;
  ttlsOf(mount: MountEntry): Pick<Context, 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>;
  cluster(): { readonly id: string; readonly name: string };
};
