/**
 * The snapshots that are loaded on the active node. A loaded snapshot is a read-only copy of earlier data, from which items can
 * be recovered. Each is one task, which owns its files and keys until it is unloaded or expires, or the node leaves its role.
 * Nothing of a snapshot is readable before all its files are authenticated.
 */

import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { messageOf } from '@holdfast/api/values';
import { wipe } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { type Tracker, trackerOf } from '../../base/jobs.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { createScope, orAborted, type Scope } from '../../base/scope.ts';
import { rfc3339 } from '../../base/time.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { Position } from '../../storage/ledger/ledger.ts';
import { type BackupDeps, requireBackupIo } from '../deps.ts';
import { formatMoment } from '../moment.ts';
import { SnapshotLoader } from './loader.ts';
import { Rows, UNLOADED } from './rows.ts';
import { type LoadSource, OF_OTHER_CLUSTER, uploadSource } from './sources.ts';

export type LoadedSnapshot = {
  readonly id: string;
  /** The data is as of this time, and includes the WAL entry at `index`. */
  readonly time: number;
  readonly index: number;
  readonly hash: string;
  readonly epoch: Position['epoch'];
  /** Aborted when it is unloaded. Reads then fail with Refusal 400. */
  readonly signal: Signal;
  /** The decrypted data, in the root namespace. It never changes, so a read may take any time. */
  readonly store: Pick<Store, 'read'>;
  /** The ciphertext. */
  readonly rows: Pick<Rows, 'get' | 'range'>;
  /** Tracks the job status of the recoveries from this snapshot. */
  readonly track: Tracker;
};

type State =
  | { readonly kind: 'loading' }
  | { readonly kind: 'ready'; readonly snapshot: LoadedSnapshot }
  | { readonly kind: 'error'; readonly error: unknown };

type Load = {
  readonly id: string;
  readonly created: number;
  readonly source: LoadSource;
  readonly scope: Scope;
  state: State;
  doneBytes: number;
  users: number;
};

/** How long a snapshot stays loaded, as in Vault. */
const LIFE_MS = 72 * 3_600_000;
/** Each takes the disk space of a full backup. */
const LOADED_MAX = 4;
const NOT_LOADED =
  'no snapshot with this ID is loaded. A snapshot is unloaded after 72 hours, and when the active node changes or is sealed';

export class LoadedSnapshots {
  readonly #deps: BackupDeps;
  readonly #isActive: () => boolean;
  readonly #loads = new Map<string, Load>();
  #unloading: Promise<unknown> = Promise.resolve();

  constructor(deps: BackupDeps, isActive: () => boolean) {
    this.#deps = deps;
    this.#isActive = isActive;
  }

  /** Starts a load and returns immediately. The status shows its progress, and any failure. */
  start(source: LoadSource): LoadedSnapshotStatus {
    return this.#statusOf(this.#begin(source, () => undefined));
  }

  /** Loads an uploaded file, and resolves when it is ready. A rejected file leaves nothing behind. */
  async upload(file: ArchiveFile, bytes: number): Promise<LoadedSnapshotStatus> {
    const load = await new Promise<Load>((settled) =>
      this.#begin(uploadSource(this.#deps, file, bytes), settled),
    );
    const { state } = load;
    if (state.kind !== 'error') return this.#statusOf(load);
    await this.#end(load);
    throw state.error;
  }

  list(): readonly LoadedSnapshotStatus[] {
    return [...this.#current().values()].map((load) => this.#statusOf(load));
  }

  has(id: string): boolean {
    return this.#current().has(id);
  }

  status(id: string): LoadedSnapshotStatus {
    return this.#statusOf(this.#find(id, 404));
  }

  /** Runs `work` with a snapshot, which only a forced unload ends meanwhile. Throws Refusal 400 unless it is ready. */
  async use<T>(id: string, work: (snapshot: LoadedSnapshot) => Promise<T>): Promise<T> {
    const load = this.#find(id, 400);
    const { state } = load;
    // The load's error may name files, which not every caller may see.
    if (state.kind !== 'ready') throw badRequest(`the snapshot is not ready: its status is "${state.kind}"`);
    load.users += 1;
    try {
      return await work(state.snapshot);
    } catch (error) {
      // After an unload, the snapshot's barrier reports that it is sealed.
      throw load.scope.signal.aborted && error instanceof Refusal && error.status === 503
        ? badRequest(UNLOADED)
        : error;
    } finally {
      load.users -= 1;
    }
  }

  async unload(id: string, force: boolean): Promise<void> {
    const load = this.#loads.get(id);
    if (load === undefined) return;
    if (!force && (load.state.kind === 'loading' || load.users > 0))
      throw badRequest('the snapshot is still loading or in use: wait, or unload it with force');
    await this.#end(load);
  }

  /** Unloads all snapshots immediately, and resolves when their files are deleted. */
  async unloadAll(): Promise<void> {
    for (const load of this.#loads.values()) void this.#end(load);
    await this.#unloading;
  }

  #begin(source: LoadSource, settled: (load: Load) => void): Load {
    const { clock, entropy } = this.#deps.env;
    const edge = requireBackupIo(this.#deps);
    if (!this.#isActive()) throw new Refusal(503, 'this node is changing its role: load the snapshot again');
    this.#ensureCapacity(source);
    const scope = createScope();
    const id = uuid(entropy);
    const load: Load = {
      id,
      created: clock.now(),
      source,
      scope,
      state: { kind: 'loading' },
      doneBytes: 0,
      users: 0,
    };
    const log = this.#deps.env.log.named('backup');
    const settle = (state: State) => {
      load.state = state;
      if (state.kind === 'error')
        log.write('warn', 'could not load a snapshot', { snapshot_id: id, reason: messageOf(state.error) });
      else log.write('info', 'loaded a snapshot', { snapshot_id: id });
      settled(load);
    };
    this.#loads.set(id, load);
    scope.run(
      (signal) =>
        Rows.during(edge, source, signal, (rows) => this.#hold(load, rows, settle)).catch(
          (error: unknown) => {
            if (load.state.kind !== 'loading') throw error;
            settle({ kind: 'error', error: signal.aborted ? badRequest(UNLOADED) : error });
          },
        ),
      (error) =>
        log.write('warn', 'could not delete a loaded snapshot; the next start retries', {
          reason: messageOf(error),
        }),
    );
    return load;
  }

  async #hold(load: Load, rows: Rows, settle: (state: State) => void): Promise<void> {
    const { env, barrier } = this.#deps;
    const { id, source } = load;
    const { signal } = load.scope;
    const loader = new SnapshotLoader(env, rows, signal);
    const progress = (bytes: number) => {
      load.doneBytes = bytes;
    };
    // An unresponsive client or destination must not delay an unload.
    await orAborted(source.read(loader, progress), signal);
    const store = barrier.over(loader.ledger);
    const rootKey = await barrier.rootKeyOf(loader.ledger);
    if (rootKey === undefined) throw badRequest(OF_OTHER_CLUSTER);
    try {
      await store.unseal(rootKey).finally(() => wipe(rootKey));
      const time = source.time ?? loader.ledger.head().time;
      const track = trackerOf(env, 'recovery', signal);
      settle({ kind: 'ready', snapshot: { id, time, ...loader.position, signal, store, rows, track } });
      await env.timers.sleep(LIFE_MS, signal).catch(() => undefined);
      void this.#end(load);
    } finally {
      store.seal();
    }
  }

  #ensureCapacity({ isExclusive }: LoadSource): void {
    for (const load of this.#current().values()) {
      const isConflicting = isExclusive && load.source.isExclusive;
      if (load.state.kind === 'error' && (isConflicting || this.#loads.size >= LOADED_MAX))
        void this.#end(load);
      else if (isConflicting) throw badRequest(`the snapshot ${load.id} is already loaded: unload it first`);
    }
    if (this.#loads.size >= LOADED_MAX)
      throw badRequest(
        `${LOADED_MAX} snapshots are already loaded (${[...this.#loads.keys()].join(', ')}): unload one with "operator raft snapshot unload ID"`,
      );
  }

  #current(): ReadonlyMap<string, Load> {
    const now = this.#deps.env.clock.now();
    for (const load of this.#loads.values()) if (now >= load.created + LIFE_MS) void this.#end(load);
    return this.#loads;
  }

  #find(id: string, status: number): Load {
    const load = this.#current().get(id);
    if (load === undefined) throw new Refusal(status, NOT_LOADED);
    return load;
  }

  #end({ id, scope }: Load): Promise<void> {
    this.#loads.delete(id);
    const ending = scope.end();
    this.#unloading = this.#unloading.then(() => ending);
    return ending;
  }

  #statusOf({ id, created, source, state, doneBytes }: Load): LoadedSnapshotStatus {
    const total = source.entryBytes + source.changeBytes;
    return {
      snapshot_id: id,
      status: state.kind,
      cluster_id: this.#deps.identity()?.clusterId ?? '',
      created_at: rfc3339(created),
      expires_at: rfc3339(created + LIFE_MS),
      ...source.shown,
      time: formatMoment(source.time),
      done_bytes: Math.min(doneBytes, total || doneBytes),
      total_bytes: total,
      percent: total === 0 ? 0 : Math.min(99, Math.floor((100 * doneBytes) / total)),
      ...(state.kind === 'error' && { error: messageOf(state.error) }),
      ...(state.kind === 'ready' && {
        time: rfc3339(state.snapshot.time),
        index: state.snapshot.index,
        done_bytes: total || doneBytes,
        percent: 100,
      }),
    };
  }
}
