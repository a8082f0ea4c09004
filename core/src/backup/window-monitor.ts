/**
 * Keeps the stored record of one backup's recovery window in sync with its destination, on the active node. The record says which
 * periods (spans) should be restorable, and a loss is one that no longer is. Its `markers` are the oldest and the newest retained
 * full backup, which the other nodes try to read. The archiver lists the files, and its `tip` is the newest backed-up WAL
 * position.
 */
import type { RecoveryWindow, WindowLossCause } from '@holdfast/api/backup';
import type { Signal } from '../base/env.ts';
import { Mutex } from '../base/mutex.ts';
import { isFarFuture } from '../base/steady-clock.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import { readSealConfig } from '../storage/seal/seal-config.ts';
import type { Archiver } from './archiver.ts';
import type { Span } from './catalog.ts';
import type { BackupDeps } from './deps.ts';
import { type BackupFile, indexOf } from './file-name.ts';
import { accessOfNodes, awaitsReport, destinationId } from './node-access.ts';
import { type StoredBackup, WINDOWS_PREFIX, type WindowRecord } from './rows.ts';
import { closeWindow, type Loss, NO_WINDOW, restorableSpans, reviewWindow, spanIncludes } from './window.ts';
import { lossText, windowReport } from './window-report.ts';

const DAMAGED_FILES_MAX = 100;
/** After the first backup to a destination, and after an election, a status waits this long for the standby nodes. */
const FIRST_REPORTS_MS_MAX = 6000;
const POLL_MS = 100;

export class WindowMonitor {
  readonly #deps: BackupDeps;
  readonly #backup: StoredBackup;
  readonly #archiver: Archiver;
  readonly #signal: Signal;
  readonly #destination: string;
  readonly #saving = new Mutex();
  #record: WindowRecord | undefined;
  #saved: WindowRecord | undefined;
  #corrupt: readonly string[];
  #isFirstReview = true;
  #reportsDueMonotonic: number | undefined;
  /** When the key shares were last replaced, and the WAL index by then if that was on this node. */
  readonly #rekey = { time: 0, index: 0 };

  constructor(deps: BackupDeps, backup: StoredBackup, archiver: Archiver, signal: Signal) {
    this.#deps = deps;
    this.#backup = backup;
    this.#archiver = archiver;
    this.#signal = signal;
    this.#destination = destinationId(deps.env, backup.settings);
    this.#record = backup.window;
    this.#saved = backup.window;
    const known = backup.window?.destination === this.#destination ? backup.window : undefined;
    this.#corrupt = known?.corrupt ?? [];
    archiver.expectSizes(known?.truncated ?? []);
  }

  /** Updates the record from the archiver's current state. `save` stores the result. */
  review(): void {
    if (!this.#isKnown() || this.#signal.aborted) return;
    const { env, replication } = this.#deps;
    const { name, settings, restoredAt } = this.#backup;
    const { catalog, tip, lastFull } = this.#archiver;
    const before = this.#record;
    const expected = before && restoredAt > before.restoredAt ? closeWindow(before) : (before ?? NO_WINDOW);
    this.#corrupt = this.#corrupt.filter((corrupt) => catalog.files.some((file) => file.name === corrupt));
    const ends = [catalog.fullBackups().slice(0, settings.retain).at(-1), lastFull];
    const next: WindowRecord = {
      ...reviewWindow(expected, {
        catalog,
        corrupt: this.#corrupt,
        isContinued: tip !== undefined,
        change: this.#change(),
        settings,
        now: env.clock.now(),
      }),
      destination: this.#destination,
      restoredAt: Math.max(restoredAt, before?.restoredAt ?? 0),
      markers: [...new Set(ends.flatMap((file) => file?.name ?? []))],
      corrupt: this.#corrupt,
      truncated: this.#archiver.truncated().slice(0, DAMAGED_FILES_MAX),
      writer: before?.writer ?? this.#writer(),
    };
    this.#isFirstReview = false;
    if (next.markers.length > 0) this.#reportsDueMonotonic ??= env.clock.monotonic() + FIRST_REPORTS_MS_MAX;
    if (before ? JSON.stringify(next) === JSON.stringify(before) : next.markers.length === 0) return;
    this.#record = { ...next, writer: this.#writer() };
    const fresh = next.losses.find(({ from }) => !expected.losses.some((known) => spanIncludes(known, from)));
    if (fresh === undefined) return;
    const reason = lossText(fresh);
    env.log.named('backup').write('warn', 'the recovery window has shrunk', { name, reason });
    replication.history.record('backup-window-shrunk', 'warn', reason, { name });
  }

  /** Stores the record if it has changed. */
  save(): Promise<void> {
    return this.#saving.run(async () => {
      const record = this.#record;
      if (record === undefined || record === this.#saved) return;
      await this.#deps.barrier.transact(async (tx) => {
        if (!this.#signal.aborted) putJson(tx, WINDOWS_PREFIX + this.#backup.name, record);
      });
      this.#saved = record;
    });
  }

  /** Accepts the losses: from now on, only what the destination holds now is expected. */
  accept(): Promise<void> {
    this.#record &&= { ...this.#record, ...NO_WINDOW };
    this.review();
    return this.save();
  }

  isCorrupt({ name }: BackupFile): boolean {
    return this.#corrupt.includes(name);
  }

  /** Records the result of reading a file, and returns whether that changed anything. */
  noteRead({ name }: BackupFile, isIntact: boolean): boolean {
    if (this.#corrupt.includes(name) !== isIntact) return false;
    const others = this.#corrupt.filter((other) => other !== name);
    this.#corrupt = isIntact ? others : [...others, name].slice(-DAMAGED_FILES_MAX);
    return true;
  }

  /**
   * Reads the time of the last rekey. A rekey is dated before its commit, so its caller also passes the WAL `index` that a backup
   * must reach.
   */
  async readKeys(index = 0): Promise<void> {
    this.#rekey.index = Math.max(this.#rekey.index, index);
    this.#rekey.time = (await readSealConfig(this.#deps.barrier.ledger))?.time ?? 0;
  }

  /** Whether the destination is known to hold the WAL up to `index`. */
  holds(index: number): boolean {
    const { isIncremental, tip, lastFull } = this.#archiver;
    const newest = isIncremental ? tip : lastFull;
    if (!this.#isKnown() || newest === undefined || indexOf(newest.to) < index) return false;
    return this.#corrupt.length === 0 || this.spans().some((span) => spanIncludes(span, newest.time));
  }

  /** Waits briefly until the other nodes have reported whether they can read the files. */
  async firstReports(): Promise<void> {
    const { clock, timers } = this.#deps.env;
    while (
      clock.monotonic() < (this.#reportsDueMonotonic ?? 0) &&
      awaitsReport(this.#deps, this.#destination)
    )
      await timers.sleep(POLL_MS);
  }

  spans(): readonly Span[] {
    const { catalog, tip } = this.#archiver;
    return this.#isKnown() ? restorableSpans(catalog, this.#corrupt, tip) : [];
  }

  lossAt(time: number): Loss | undefined {
    return this.#record?.losses.find((loss) => spanIncludes(loss, time));
  }

  report(): RecoveryWindow {
    const { time, index } = this.#rekey;
    if (this.holds(index)) this.#rekey.index = 0;
    // A rekey that a wrong clock has dated in the future counts as long ago.
    const rekeyed = isFarFuture(time, this.#deps.env.clock.now()) ? 0 : time;
    return windowReport({
      spans: this.#isKnown() ? this.spans() : undefined,
      losses: this.#record?.losses ?? [],
      nodes: accessOfNodes(this.#deps, this.#destination),
      keysFrom: this.#rekey.index > 0 ? Number.POSITIVE_INFINITY : rekeyed,
    });
  }

  #isKnown(): boolean {
    return this.#archiver.refreshedAt !== undefined && this.#archiver.refreshError === '';
  }

  #change(): WindowLossCause | undefined {
    const [record, writer] = [this.#record, this.#writer()];
    if (record === undefined || !this.#isFirstReview) return undefined;
    if (record.destination !== this.#destination) return 'destination-changed';
    if (record.writer.cluster !== writer.cluster) return 'failover';
    return record.writer.node === writer.node ? undefined : 'election';
  }

  #writer(): WindowRecord['writer'] {
    const { config, identity } = this.#deps;
    return { cluster: identity()?.clusterId ?? '', node: config.raftNodeId || config.clusterAddress };
  }
}
