/**
 * A backend whose mounts hand their requests to another process. That process knows the paths, and commits its own writes. So the
 * kernel authorizes a request and spends its token use before the handler's `reach`, and does neither again afterwards.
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

/** What the kernel must know before it lets a write or a login act. */
export type Probe = {
  /** The write needs `create` instead of `update`. */
  readonly creates: boolean;
  /** Whom wrong credentials lock out. */
  readonly user: string | undefined;
};

export type Delegate = {
  /** Undefined while the process is not running, for only it can tell who may call. */
  routeOf(instance: MountInstance, mount: MountEntry, request: Request): Route | undefined;
  /** Stands in until `resolve` has answered. It has no handlers. */
  readonly unresolved: Route;
  /** Starts the process. If that fails, the route refuses with the reason. */
  resolve(world: ExternalContext, mount: MountEntry, request: Request): Promise<Route>;
  /** It changes nothing. `question` is from the handler's `ask`. */
  probe(world: ExternalContext, question: unknown, wantsUser: boolean): Promise<Probe>;
  /** `finding` is from the handler's `reach`. */
  mayHaveWritten(finding: unknown): boolean;
  /** Revokes a secret that got no lease. It never rejects. */
  abandon(instance: MountInstance, finding: unknown): Promise<void>;
  /** The same for one that the performance primary has issued. */
  abandonIssued(instance: MountInstance, mount: MountEntry, request: Request, internal: Json): Promise<void>;
  /** As in a route. It waits briefly, and starts no process. */
  roleOf(instance: MountInstance, mount: MountEntry, request: Request): Promise<string | undefined>;
  /** For a request that a performance secondary forwards. */
  describeClient(context: Context): Promise<ForwardedClient>;
  /** A call that comes from no client. */
  send(instance: MountInstance, signal: Signal, request: PluginRequest): Promise<PluginReply>;
  help(world: ExternalContext, mount: MountEntry, request: Request): Promise<Json>;
  /** With paths from the mount. Undefined while the process is unavailable. */
  openApi(instance: MountInstance): Promise<Json | undefined>;
};

/** What the active node lends to the callbacks of such a process, which come at any time and belong to no request. */
export type Hosting = {
  readonly env: Env;
  /** As in `reach`, a write of key material returns when the secondaries have it. */
  readonly store: Store;
  /** The same, but it refuses no write for a lack of secondaries. After the commit it may still reject with status 504. */
  readonly admittedStore: Store;
  /** False while the write lease has lapsed. */
  mayWrite(): boolean;
  readonly apiAddress: string;
  /** Whether the writes of a call that begins now could be stored, and be as durable as the mount asks. */
  admits(mount: MountEntry): Promise<boolean>;
  /** Reports that a call may have changed an external system without storing the result. */
  interrupted(instance: MountInstance): void;
  /** Before the use of these keys of the mount. Refusal 503 if one is key material that the secondaries must have, and lack. */
  awaitKeys(instance: MountInstance, keys: readonly string[]): Promise<void>;
  readonly performance: {
    mode(): 'disabled' | 'primary' | 'secondary' | 'bootstrapping';
    isPartial(): boolean;
  };
  /** The bits of `REPLICATION_STATE`. */
  replicationState(): number;
  /** Has the plugin on the performance primary renew or revoke. */
  askPrimary(instance: MountInstance, request: PluginRequest): Promise<PluginReply>;
  /** `changed` gets the storage keys of each commit. */
  watch(until: Signal, changed: (keys: readonly string[]) => void): void;
  tokens(): TokenDeps;
  ttlsOf(mount: MountEntry): Pick<Context, 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>;
  cluster(): { readonly id: string; readonly name: string };
};
