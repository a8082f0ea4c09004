/** How mounts get the processes of external plugins. Only the main thread of the active node runs any. */
import type { Signal } from '../../base/env.ts';
import { OUTAGE_STATUS } from '../../base/outage.ts';
import type { BackendProcess, DatabaseProcess } from '../../base/plugins.ts';
import { Refusal } from '../../base/refusal.ts';
import type { CatalogEntry, PluginId } from '../mounts/external-plugins.ts';

export type Opening = {
  readonly entry: CatalogEntry;
  /** Bounds a call that should answer at once. An initialization takes as long as it needs. */
  readonly briefly: <T>(call: (signal: Signal) => Promise<T>) => Promise<T>;
  /** Aborted when the session is over, for whatever reason. */
  readonly until: Signal;
};

/** A mount or database connection, and how it sets up its session in a process. */
export type PluginUser<Session> = {
  /** Resolved in the catalog at each use. Another entry replaces the session. */
  readonly plugin: PluginId;
  /** Tells the users of one mount apart. Absent for the mount itself. */
  readonly key?: string;
  /** Another value replaces the session. */
  readonly revision?: string;
  /** The session serves one call, beside the one that is kept under `key`. */
  readonly isTransient?: boolean;
  /** Not called after a crash, or when the role ends without a drain. */
  close(session: Session, signal: Signal): Promise<void>;
} & (
  | { openBackend(process: BackendProcess, opening: Opening): Promise<Session> }
  | { openDatabase(process: DatabaseProcess, opening: Opening): Promise<Session> }
);

export interface MountPlugins {
  /**
   * Runs `work` in the user's session, which is opened on demand. Before `work` it may reject with PluginUnavailable, with
   * Refusal 503 without the write lease, or with the reason of `signal`.
   */
  use<Session, T>(
    user: PluginUser<Session>,
    signal: Signal,
    work: (session: Session) => Promise<T>,
  ): Promise<T>;
  /** The keys of the mount's users. */
  keys(): readonly string[];
  /** Closes a session after its calls, and forgets its failures. The end of the mount's instance does it for all. */
  release(key?: string): Promise<void>;
}

export type PluginStatus = {
  /** Of the mount. */
  readonly uuid: string;
  /** '' is the root namespace. */
  readonly namespaceId: string;
  readonly key: string;
  readonly entry: CatalogEntry;
  readonly isRunning: boolean;
  /** Why it last failed, unless it is running. */
  readonly error: string | undefined;
};

/** `error` is '' after a success. */
export type ReloadResult = { readonly time: number; readonly error: string };

export interface Supervision {
  /** The mounts and connections that have used a plugin since this node became active, or those of one mount. */
  status(uuid?: string): readonly PluginStatus[];
  /** Reopens these sessions without backoff. A process that served only them is replaced. Rejects with the first failure. */
  reload(selects: (user: PluginStatus) => boolean): Promise<void>;
  /** Waits until this node has carried out a global reload. Undefined for one that is not stored here. */
  reloaded(id: string): Promise<ReloadResult | undefined>;
  /** For a planned stop, by the monotonic time `end`. The next use opens a session again. */
  closeSessions(end: number): Promise<void>;
}

/** Nothing of the call has reached the plugin. */
export class PluginUnavailable extends Refusal {
  constructor({ name }: PluginId, reason: string) {
    super(OUTAGE_STATUS, `plugin "${name}" is unavailable: ${reason}`);
  }
}
