/**
 * How mounts get the processes of external plugins. Only the main thread of the active node runs any. A "user" is a mount or
 * database connection that uses a plugin, and its "session" is what it has set up in the plugin's process.
 */
import type { Signal } from '../../base/env.ts';
import { OUTAGE_STATUS } from '../../base/outage.ts';
import type { BackendProcess, DatabaseProcess } from '../../base/plugins.ts';
import { Refusal } from '../../base/refusal.ts';
import type { CatalogEntry, PluginId } from '../mounts/external-plugins.ts';

/** The context for opening a session in a plugin's process. */
export type OpenSessionContext = {
  readonly entry: CatalogEntry;
  /** Runs a call that should return promptly, with a timeout. An initialization has none. */
  readonly withTimeout: <T>(call: (signal: Signal) => Promise<T>) => Promise<T>;
  /** Aborted when the session is over, for whatever reason. */
  readonly until: Signal;
};

/** A mount or database connection, and how it sets up its session in a process. */
export type PluginUser<Session> = {
  /** The plugin, which is resolved in the catalog at each use. If the entry changes, the session is replaced. */
  readonly plugin: PluginId;
  /** Distinguishes the users of one mount. Absent for the mount itself. */
  readonly key?: string;
  /** If this value changes, the session is replaced. */
  readonly revision?: string;
  /** The session serves one call, and does not replace the one that is kept under `key`. */
  readonly isTransient?: boolean;
  /** Closes the session. It is not called after a crash, or when the role ends without a drain. */
  close(session: Session, signal: Signal): Promise<void>;
} & (
  | { openBackend(process: BackendProcess, context: OpenSessionContext): Promise<Session> }
  | { openDatabase(process: DatabaseProcess, context: OpenSessionContext): Promise<Session> }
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
  /** The UUID of the mount. */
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
  /** Waits until this node has performed a global reload. Returns undefined if that reload is not stored here. */
  reloaded(id: string): Promise<ReloadResult | undefined>;
  /** Closes all sessions for a planned stop, by the monotonic time `end`. The next use opens a session again. */
  closeSessions(end: number): Promise<void>;
}

/** The plugin is not running, and received nothing of the call. */
export class PluginUnavailable extends Refusal {
  constructor({ name }: PluginId, reason: string) {
    super(OUTAGE_STATUS, `plugin "${name}" is unavailable: ${reason}`);
  }
}
