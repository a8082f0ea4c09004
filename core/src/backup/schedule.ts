/**
 * Schedules the tasks of one backup while this cluster is active. Full backups, restore tests and merges run one at a time, and
 * incremental backups run concurrently with them. The archiver writes and lists the files at the destination. Its `tip` is the
 * newest backed-up WAL position, and its `shortfall` says why the newest stored state cannot be restored. A loss is a period that
 * has dropped out of the recovery window. `proof` is the result of a restore test.
 */

import type { BackupRow, BackupTask, DestinationState } from '@holdfast/api/backup';
import { backoffMs } from '@holdfast/api/retry';
import { messageOf } from '@holdfast/api/values';
import { intervalAfter } from '../base/budget.ts';
import type { Log } from '../base/env.ts';
import { Jobs } from '../base/jobs.ts';
import { Mutex } from '../base/mutex.ts';
import { statusForFailure } from '../base/outage.ts';
import { Refusal } from '../base/refusal.ts';
import { createScope } from '../base/scope.ts';
import { hasElapsed, isFarFuture } from '../base/steady-clock.ts';
import { rfc3339 } from '../base/time.ts';
import type { Json } from '../model/logical/request.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import { isInitializing } from '../storage/seal/self-init-marker.ts';
import { Archiver, type Progress } from './archiver.ts';
import { Catalog, formatSpan } from './catalog.ts';
import type { BackupDeps } from './deps.ts';
import { indexOf } from './file-name.ts';
import type { ReadListener } from './fill.ts';
import { formatGap } from './gap.ts';
import { UNLOADED } from './loaded/rows.ts';
import { isWithin } from './merge-plan.ts';
import { Merger } from './merger.ts';
import { formatMoment } from './moment.ts';
import { ReportFiles } from './report-files.ts';
import {
  FULL_REQUESTED_PREFIX,
  RESTORE_TESTS_PREFIX,
  type RestoreTestResults,
  type StoredBackup,
} from './rows.ts';
import { type Settings, urlOf } from './settings.ts';
import { TOO_LARGE } from './spool.ts';
import { planRestoreTest, runRestoreTest } from './verify.ts';
import { WindowMonitor } from './window-monitor.ts';
import { windowGauges } from './window-report.ts';

/** The interval of the scheduler's tick. The first tick comes this long after a promotion, so that it does not compete with it. */
const TICK_MS = 500;
/** The bounds of the backoff after a failure. It is also at most the interval of the task. */
const RETRY_MS_MIN = 5000;
const RETRY_MS_MAX = 900_000;
const TASKS_MAX = 8;
/** The destination is listed this often, or at the interval of the backup if that is shorter. */
const REFRESH_EVERY_MS = 60_000;
/** Listings take at most this share of the time. */
const REFRESH_SHARE = 1 / 10;
/** If it sends no page of a listing for this long, the destination counts as unknown until it responds. */
const REFRESH_MS_MAX = 10_000;
/** Clients poll the status during a long task. They get the cached listing until a new one is due, but for this long at most. */
const POLLED_REFRESH_MS_MAX = 5000;
/** The holders of new key shares wait this long for a backup, and get a warning after that. */
const NEW_KEYS_MS_MAX = 5000;
const NEW_KEYS_POLL_MS = 20;

const GAUGES_OF_ALERTS = ['failing', 'proof_overdue', 'destination_unknown'];
const NOTHING_KNOWN = { catalog: new Catalog(), lastFull: undefined };

type Running = { readonly task: BackupTask; readonly started: number; progress: number };
type Attempt = {
  readonly started: number;
  readonly ended: number;
  readonly error: string;
  readonly failures: number;
};

export class Schedule {
  readonly settings: Settings;
  readonly archiver: Archiver;
  readonly window: WindowMonitor;
  readonly #deps: BackupDeps;
  readonly #name: string;
  readonly #log: Log;
  readonly #begun: number;
  readonly #scope = createScope();
  readonly #jobs: Jobs;
  readonly #reportFiles: ReportFiles;
  readonly #merger: Merger;
  readonly #longWork = new Mutex();
  readonly #running = new Set<Running>();
  readonly #last: Partial<Record<BackupTask, Attempt>> = {};
  #restoreTests: RestoreTestResults;
  /** The name of a full backup whose restore test found damage. A new one replaces it immediately. */
  #damaged: string | undefined;
  /** The operator's pending requests, by kind. A backup satisfies those that came before it began. */
  readonly #requested = { full: 0, increment: 0 };
  /** When the next scheduled refresh is due. Undefined while it runs. */
  #nextRefresh: { readonly from: number; readonly pauseMs: number } | undefined;
  #refreshMs = 0;
  #isMergeDue = false;
  /** Whether the current shortfall of the destination is already recorded in the history. */
  #isShortfallNoted = false;
  /**
   * Whether a secondary has connected since the last incremental backup. Its WAL begins with its sync, so it can continue the
   * files only once they reach that point.
   */
  #hasNewSecondary = false;
  #secondaries: readonly string[] = [];

  constructor(deps: BackupDeps, backup: StoredBackup) {
    const { name, settings, restoreTests, isFullRequested } = backup;
    this.settings = settings;
    this.archiver = new Archiver(deps, settings, this.#scope.signal, {
      isLost: (time) => this.#isLost(time),
      isCorrupt: (file) => this.window.isCorrupt(file),
    });
    this.window = new WindowMonitor(deps, backup, this.archiver, this.#scope.signal);
    this.#reportFiles = new ReportFiles(deps, settings.file_prefix, () => this.archiver.destination());
    this.#merger = new Merger(deps, settings, this.archiver, this.#onMergeRead, this.#scope.signal);
    this.#deps = deps;
    this.#name = name;
    this.#begun = deps.env.clock.now();
    this.#restoreTests = restoreTests;
    this.#requested.full = Number(isFullRequested);
    this.#nextRefresh = { from: this.#begun, pauseMs: this.#refreshEveryMs() };
    this.#log = deps.env.log.named('backup');
    this.#jobs = new Jobs(deps.env, 'backup', this.#scope);
  }

  start(): void {
    this.#secondaries = this.#streamingSecondaries();
    this.#inScope(() => this.window.readKeys());
    this.#inScope(async () => {
      for (;;) {
        await this.#deps.env.timers.sleep(TICK_MS, this.#scope.signal);
        this.#tick();
        this.#gauge();
      }
    });
  }

  /** Interrupts all work at once, and resolves when it has ended. */
  stop(): Promise<void> {
    // Reset the gauges, so that no alert keeps firing for a backup that no longer runs here.
    for (const gauge of GAUGES_OF_ALERTS)
      this.#deps.env.metrics.gauge(`holdfast.backup.${gauge}`, 0, { name: this.#name });
    this.#deps.env.metrics.withdraw(/^holdfast\.backup\.(last_|bytes|window_)/, { name: this.#name });
    return this.#scope.end();
  }

  /** Requests a backup. The request stays pending until it is done, and one for a full backup also survives a restart. */
  async runNow(full: boolean): Promise<void> {
    this.#mustHaveCapacity();
    const { archiver } = this;
    if (full || !archiver.isIncremental) {
      this.#requested.full += 1;
      this.#beginFullIfDue();
      await this.#storeFullRequest();
      return;
    }
    this.#requested.increment += 1;
    if (archiver.tip === undefined || this.#last.full?.failures) this.#beginFullIfDue();
    else this.#beginIncremental();
  }

  /** Accepts the losses of the recovery window. Throws Refusal 503 while the window is unknown. */
  async acceptWindow(): Promise<void> {
    this.#mustHaveCapacity();
    await this.#refreshCatalog();
    if (this.#destinationState() === 'unknown') throw new Refusal(503, this.#destinationError());
    await this.window.accept();
  }

  /** Backs up a rekey or a root key rotation that has just been committed. Returns whether the destination has it. */
  async storeNewKeys(isRekey: boolean): Promise<boolean> {
    const { env, barrier } = this.#deps;
    const { index } = barrier.ledger.head();
    const deadline = env.clock.monotonic() + NEW_KEYS_MS_MAX;
    if (isRekey) await this.window.readKeys(index);
    // The first backup is still to come, and will have the keys.
    if (isInitializing(barrier.ledger)) return false;
    // A full backup would push an older one out of the retention.
    if (!this.archiver.isIncremental) return false;
    await this.runNow(false);
    while (!this.window.holds(index) && this.#running.size > 0 && env.clock.monotonic() < deadline)
      await env.timers.sleep(NEW_KEYS_POLL_MS, this.#scope.signal);
    return this.window.holds(index);
  }

  readonly onRead: ReadListener = (file, reason) => {
    // A load also ends for these reasons, which say nothing about the file.
    if (reason === UNLOADED || reason === TOO_LARGE) return;
    if (this.window.noteRead(file, reason === undefined)) void this.#reviewWindow();
  };

  /** Damage after the last full backup cuts off the newest writes, so a new one is taken, unless the file can be merged again. */
  readonly #onMergeRead: ReadListener = (file, reason) => {
    this.onRead(file, reason);
    if (reason === undefined) return;
    this.#log.write('error', 'a backup file is damaged', { name: this.#name, file: file.name, reason });
    const { lastFull, redundant } = this.archiver;
    const isLast = lastFull !== undefined && indexOf(file.to) > indexOf(lastFull.to);
    if (isLast && !redundant.some((one) => isWithin(one, file))) this.#damaged ??= lastFull.name;
  };

  /** Lists the destination, so that `row` shows what it holds now. A failure shows there too. */
  async refresh(isRestoring = false): Promise<void> {
    const isPolled = isRestoring || [...this.#running].some(({ task }) => task !== 'increment');
    const ageMs = Math.abs(this.#deps.env.clock.now() - (this.archiver.refreshedAt ?? 0));
    if (isPolled && ageMs < intervalAfter(this.#refreshMs, REFRESH_SHARE, 0, POLLED_REFRESH_MS_MAX)) return;
    await this.#refreshCatalog();
  }

  /** Starts a restore test. Throws Refusal 400 for a time that no backup covers, which is not a failure of the backup. */
  async verifyNow(moment: number | undefined): Promise<void> {
    if (moment !== undefined) {
      await planRestoreTest(this.archiver, moment).catch((error: unknown) => {
        throw new Refusal(statusForFailure(error), messageOf(error));
      });
    }
    this.#mustHaveCapacity();
    // The first full backup may not have started yet.
    if (this.#last.full === undefined && this.archiver.lastFull === undefined) this.#beginFullIfDue();
    this.#begin('verify', (progress) => this.#verify(moment, progress));
  }

  /** Returns the status of this backup, as the API shows it. */
  row(): BackupRow {
    const { refreshedAt, retentionWarning } = this.archiver;
    const state = this.#destinationState();
    const { catalog, lastFull } = state === 'unknown' ? NOTHING_KNOWN : this.archiver;
    const [first] = this.#running;
    return {
      name: this.#name,
      url: urlOf(this.settings),
      destination_state: state,
      destination_checked: formatMoment(refreshedAt),
      last_full: formatMoment(lastFull?.time),
      last_backup: formatMoment(this.#lastBackup()),
      next_full:
        refreshedAt === undefined ? '' : rfc3339(Math.max(this.#nextFull(), this.#deps.env.clock.now())),
      last_error: this.#error(),
      files: catalog.files.length,
      bytes: catalog.bytes,
      windows: this.window.spans().map(formatSpan),
      incremental: this.archiver.isIncremental,
      recovery_window: this.window.report(),
      gaps: catalog.gaps().map(formatGap),
      retention_warning: retentionWarning,
      running:
        first === undefined
          ? null
          : { task: first.task, started: rfc3339(first.started), percent: Math.floor(100 * first.progress) },
      tasks: [...this.#running].map(({ task }) => task),
      last_verified: formatMoment(this.#restoreTests.verified),
      proof: this.#restoreTests.newest ?? null,
    };
  }

  /** Describes what is wrong with the backup, or returns ''. It names no path, because the readiness check needs no token. */
  problem(): string {
    const state = this.#destinationState();
    if (state === 'unknown') return 'The contents of the destination are unknown.';
    if (state === 'incomplete') return 'Files of the backup are missing or damaged.';
    if (this.#error() !== '') return 'The last backup failed.';
    if (state === 'empty') return 'The destination contains no full backup.';
    return this.#hasFailedRestoreTest() ? 'The last restore test failed.' : '';
  }

  /** The response of Vault's snapshot-auto/status. */
  async snapshotStatus(): Promise<Json> {
    await this.refresh();
    const { lastFull } = this.#destinationState() === 'unknown' ? NOTHING_KNOWN : this.archiver;
    const attempt = this.#last.full;
    // An attempt may have found that nothing was due.
    const counts =
      attempt !== undefined && (attempt.failures > 0 || attempt.started <= (lastFull?.time ?? 0));
    const started = counts ? attempt.started : lastFull?.time;
    const url = lastFull === undefined ? '' : urlOf(this.settings) + lastFull.name;
    return {
      consecutive_errors: attempt?.failures ?? 0,
      last_snapshot_start: formatMoment(started),
      last_snapshot_end: formatMoment(counts ? attempt.ended : lastFull?.time),
      last_snapshot_error: attempt?.error || this.#destinationError(),
      last_snapshot_url: url,
      next_snapshot_start: this.row().next_full,
      snapshot_start: formatMoment(
        [...this.#running].find(({ task }) => task === 'full')?.started ?? started,
      ),
      snapshot_url: url,
    };
  }

  #tick(): void {
    const { archiver } = this;
    const { interval, increment_interval, verify_interval } = this.settings;
    if (
      this.#nextRefresh &&
      hasElapsed(this.#nextRefresh.from, this.#nextRefresh.pauseMs, this.#deps.env.clock.now())
    ) {
      this.#nextRefresh = undefined;
      this.#inScope(() => this.#refreshCatalog());
    }
    this.#noteShortfall();
    if (this.#reportFiles.isDue()) {
      this.#jobs.ifDue({
        name: 'back up the reports',
        failure: ['warn', 'could not back up the reports; retrying'],
        retryMs: [RETRY_MS_MIN, RETRY_MS_MAX],
        pauseMs: 0,
        run: () => this.#reportFiles.sync(),
      });
    }
    if (this.#isMergeDue) {
      this.#jobs.ifDue({
        name: 'merge incremental backups',
        failure: ['warn', 'could not merge incremental backups; retrying'],
        retryMs: [RETRY_MS_MIN, RETRY_MS_MAX],
        pauseMs: 0,
        run: async () => {
          await this.#longWork.run(() => this.#merger.step());
          this.#isMergeDue = this.#merger.isDue();
        },
      });
    }
    const secondaries = this.#streamingSecondaries();
    this.#hasNewSecondary ||= secondaries.some((id) => !this.#secondaries.includes(id));
    this.#secondaries = secondaries;
    if (archiver.tip) {
      const due = this.#nextIncremental(this.#past(archiver.tip.time));
      if (this.#isDue('increment', due, increment_interval)) this.#beginIncremental();
    }
    if (archiver.lastFull && this.#isDue('verify', this.#nextRestoreTest(), verify_interval)) {
      this.#begin('verify', (progress) => this.#verify(undefined, progress));
    }
    if (this.#isDue('full', this.#nextFull(), interval)) this.#beginFullIfDue();
  }

  #streamingSecondaries(): readonly string[] {
    return this.#deps.replication.guard.following().map(({ clusterId }) => clusterId);
  }

  async #refreshCatalog(): Promise<void> {
    const { clock, timers } = this.#deps.env;
    const { archiver } = this;
    // A rekey may also arrive by replication or put-back. If this read fails, the next refresh repeats it.
    await this.window.readKeys().catch(() => undefined);
    const begun = clock.monotonic();
    const waiting = createScope(this.#scope.signal);
    const late = async () => {
      for (let seen = -1; seen !== archiver.responses; await timers.sleep(REFRESH_MS_MAX, waiting.signal))
        seen = archiver.responses;
      archiver.refreshError ||= `no response within ${REFRESH_MS_MAX / 1000} s`;
    };
    // The archiver keeps the reason of a failure.
    await Promise.race([archiver.refreshCatalog(), late()]).catch(() => undefined);
    await waiting.end();
    this.#refreshMs = clock.monotonic() - begun;
    const isKnown = archiver.refreshError === '';
    const pauseMs = isKnown
      ? intervalAfter(this.#refreshMs, REFRESH_SHARE, this.#refreshEveryMs())
      : RETRY_MS_MIN;
    this.#isMergeDue = isKnown && this.#merger.isDue();
    this.#nextRefresh = { from: clock.now(), pauseMs };
    this.#noteShortfall();
    void this.#reviewWindow();
    if (!this.#scope.signal.aborted) this.#gauge();
  }

  /**
   * Updates and stores the recovery window. Backups must continue while the storage accepts no writes: the record then stays in
   * memory, and the next review stores it.
   */
  #reviewWindow(): Promise<void> {
    this.window.review();
    return this.window.save().catch((error: unknown) => {
      const fields = { name: this.#name, reason: messageOf(error) };
      if (!this.#scope.signal.aborted)
        this.#log.write('warn', 'could not store the recovery window; retrying', fields);
    });
  }

  #refreshEveryMs(): number {
    return Math.min(REFRESH_EVERY_MS, this.settings.increment_interval || this.settings.interval);
  }

  /**
   * Reports missing files in the log and the history. The next backup closes a gap within seconds, so the operator would not see
   * it otherwise.
   */
  #noteShortfall(): void {
    const { shortfall, lastFull } = this.archiver;
    const isNew = shortfall !== '' && !this.#isShortfallNoted;
    this.#isShortfallNoted = shortfall !== '';
    if (!isNew || this.#scope.signal.aborted) return;
    this.#log.write('error', 'backup files are missing or damaged; backing up again', {
      name: this.#name,
      reason: shortfall,
    });
    this.#deps.replication.history.record(
      'backup-failed',
      'error',
      'Files of a backup are missing or damaged.',
      { name: this.#name },
    );
    if (lastFull !== undefined || this.#restoreTests.newest?.passed !== true) return;
    // The files that passed the restore test are gone.
    this.#restoreTests = {};
    this.#inScope(() => this.#storeRestoreTests());
  }

  /**
   * When the next restore test is due. One right after each full backup would never read an incremental backup, so it runs before
   * it instead.
   */
  #nextRestoreTest(): number {
    const { interval, verify_interval } = this.settings;
    const { newest, isOwed, verified = 0 } = this.#restoreTests;
    if (isOwed || newest?.passed !== true) return 0;
    const [due, full] = [this.#past(verified) + verify_interval, this.#nextFull()];
    const isRightAfter = due > full && due - full < Math.min(interval, verify_interval) / 2;
    return this.archiver.isIncremental && isRightAfter ? full : due;
  }

  #isDue(task: BackupTask, at: number, interval: number): boolean {
    if (interval === 0 || [...this.#running].some((running) => running.task === task)) return false;
    const now = this.#deps.env.clock.now();
    const last = this.#last[task];
    if (last === undefined || last.failures === 0) return now >= at;
    return (
      now >=
      this.#past(last.ended) + backoffMs(last.failures - 1, RETRY_MS_MIN, Math.min(interval, RETRY_MS_MAX))
    );
  }

  /**
   * When the next incremental backup is due. A change of the root key makes it due, because after a rekey the new key shares open
   * no file until then. A full backup would push an older one out of the retention.
   */
  #nextIncremental(last: number): number {
    // A running full backup satisfies the requests that came before it.
    const isRequested =
      this.#requested.increment > 0 && ![...this.#running].some(({ task }) => task === 'full');
    if (isRequested || this.archiver.shortfall !== '' || this.#hasNewSecondary || this.#isLost(last + 1))
      return 0;
    const { barrier } = this.#deps;
    const rotated = barrier.sealed() ? 0 : (barrier.rootKeyInfo().time ?? 0);
    const due = last + this.settings.increment_interval;
    return rotated > last ? Math.min(rotated, due) : due;
  }

  #nextFull(): number {
    const { lastFull, tip, isIncremental, shortfall, needsOwnFull } = this.archiver;
    if (lastFull === undefined || needsOwnFull || lastFull.name === this.#damaged || this.#requested.full > 0)
      return 0;
    if (isIncremental ? tip === undefined : shortfall !== '') return 0;
    return this.#past(lastFull.time) + this.settings.interval;
  }

  /** Returns `time`, or 0 if a wrong clock has dated it in the future. */
  #past(time: number): number {
    return isFarFuture(time, this.#deps.env.clock.now()) ? 0 : time;
  }

  #isLost(time: number): boolean {
    return this.window.lossAt(time) !== undefined;
  }

  #isIncrementalPending(): boolean {
    return this.#requested.increment > 0 || this.archiver.shortfall !== '';
  }

  #beginIncremental(): void {
    this.#hasNewSecondary = false;
    this.#begin('increment', async (progress) => {
      if (!this.#isIncrementalPending()) return this.archiver.incrementalBackup(false, progress);
      await this.#storePendingIncremental(progress);
      if (this.archiver.tip === undefined && !this.#last.full?.failures) this.#beginFullIfDue();
    });
  }

  async #storePendingIncremental(progress: Progress): Promise<void> {
    const { archiver } = this;
    const { increment } = this.#requested;
    await archiver.refreshCatalog();
    this.#noteShortfall();
    await archiver.incrementalBackup(true, progress);
    if (archiver.tip === undefined) return;
    this.#satisfyRequests('increment', increment);
    if (this.#last.increment?.failures) delete this.#last.increment;
  }

  #beginFullIfDue(): void {
    this.#begin('full', async (progress) => {
      const { archiver } = this;
      const isDue = () => this.#deps.env.clock.now() >= this.#nextFull();
      await archiver.refreshCatalog();
      this.#noteShortfall();
      void this.#reviewWindow();
      if (!isDue() && this.#isIncrementalPending()) await this.#storePendingIncremental(progress);
      if (isDue()) await this.#takeFull(progress);
      // A failed pruning stays in the status until it succeeds.
      else if (this.#last.full?.failures) await archiver.prune();
    });
  }

  async #takeFull(progress: Progress): Promise<void> {
    const { full, increment } = this.#requested;
    await this.archiver.fullBackup(progress);
    this.#deps.replication.history.announce({
      kind: 'backup-completed',
      level: 'info',
      text: 'A full backup was stored.',
      details: { name: this.#name },
    });
    this.#satisfyRequests('full', full);
    this.#satisfyRequests('increment', increment);
    // The destination works again, and the next incremental backup need not wait.
    delete this.#last.increment;
    if (full > 0) await this.#storeFullRequest();
    // The other nodes must stop probing a file before it is deleted.
    await this.#reviewWindow();
    await this.archiver.prune();
  }

  #satisfyRequests(kind: 'full' | 'increment', done: number): void {
    this.#requested[kind] = Math.max(0, this.#requested[kind] - done);
  }

  async #storeFullRequest(): Promise<void> {
    const key = FULL_REQUESTED_PREFIX + this.#name;
    await this.#deps.barrier.transact(async (tx) => {
      if (this.#requested.full > 0) putJson(tx, key, true);
      else tx.delete(key);
    });
  }

  async #storeRestoreTests(): Promise<void> {
    await this.#deps.barrier.transact(async (tx) =>
      putJson(tx, RESTORE_TESTS_PREFIX + this.#name, this.#restoreTests),
    );
  }

  async #verify(moment: number | undefined, progress: Progress): Promise<void> {
    const { env, replication } = this.#deps;
    const { signal } = this.#scope;
    const { proof, isDamaged } = await runRestoreTest(this.#deps, this.archiver, {
      moment,
      signal,
      progress,
      onRead: this.onRead,
    });
    // Replace it only once: a destination that damages every file must not push the older ones out of the retention.
    if (isDamaged && moment === undefined) this.#damaged ??= this.archiver.lastFull?.name;
    const isOwed = moment === undefined ? !proof.passed : this.#restoreTests.isOwed === true;
    this.#restoreTests = {
      ...this.#restoreTests,
      newest: proof,
      isOwed,
      ...(proof.passed && !isOwed && { verified: Date.parse(proof.time) }),
    };
    if (signal.aborted) return;
    await this.#storeRestoreTests();
    if (!proof.passed) throw new Error(proof.error);
    if (moment === undefined) this.#damaged = undefined;
    env.metrics.sample('holdfast.backup.restore_time', proof.duration_ms, { name: this.#name });
    this.#log.write('info', 'backup verified: checksum matches', {
      name: this.#name,
      root: proof.root,
    });
    replication.history.record('backup-verified', 'info', 'Backup verified: checksum matches.', {
      name: this.#name,
    });
  }

  #begin(task: BackupTask, work: (progress: Progress) => Promise<void>): void {
    const running: Running = { task, started: this.#deps.env.clock.now(), progress: 0 };
    const run = () =>
      this.#jobs.track(`backup ${task}`, async () => {
        await work((fraction) => {
          running.progress = fraction;
        });
        // A lifecycle rule may have expired the files of reports, so each full backup checks them.
        if (task !== 'verify') await this.#reportFiles.sync(task === 'full');
      });
    this.#running.add(running);
    this.#inScope(async () => {
      while (isInitializing(this.#deps.barrier.ledger))
        await this.#deps.env.timers.sleep(TICK_MS, this.#scope.signal);
      const error = await (task === 'increment' ? run() : this.#longWork.run(run)).then(() => '', messageOf);
      this.#running.delete(running);
      if (!this.#scope.signal.aborted) this.#ended(running, error);
    });
  }

  #ended({ task, started }: Running, error: string): void {
    const { env, replication } = this.#deps;
    const failures = error === '' ? 0 : (this.#last[task]?.failures ?? 0) + 1;
    this.#last[task] = { started, ended: env.clock.now(), error, failures };
    void this.#reviewWindow();
    if (error === '') return;
    const message = task === 'verify' ? 'a restore test failed' : 'a backup failed; retrying';
    this.#log.write('error', message, { name: this.#name, task, reason: error });
    const what = task === 'verify' ? 'The restore test of a backup' : 'A backup';
    if (failures === 1)
      replication.history.record('backup-failed', 'error', `${what} failed.`, { name: this.#name });
  }

  #error(): string {
    return this.#last.full?.error || this.#last.increment?.error || this.#destinationError();
  }

  #destinationError(): string {
    const { refreshError, shortfall } = this.archiver;
    return refreshError === '' ? shortfall : `cannot read the destination: ${refreshError}`;
  }

  #destinationState(): DestinationState {
    const { refreshedAt, refreshError, shortfall, lastFull } = this.archiver;
    if (refreshedAt === undefined || refreshError !== '') return 'unknown';
    if (shortfall !== '') return 'incomplete';
    return lastFull === undefined ? 'empty' : 'ok';
  }

  #hasFailedRestoreTest(): boolean {
    return this.#restoreTests.isOwed === true || this.#restoreTests.newest?.passed === false;
  }

  #lastBackup(): number | undefined {
    const { tip, lastFull } = this.archiver;
    if (this.#destinationState() === 'unknown') return undefined;
    return lastFull && Math.max(lastFull.time, tip?.time ?? 0);
  }

  #gauge(): void {
    const gauge = (name: string, value: number) =>
      this.#deps.env.metrics.gauge(name, value, { name: this.#name });
    const isUnknown = this.#destinationState() === 'unknown';
    gauge('holdfast.backup.failing', Number(this.#error() !== '' || this.#hasFailedRestoreTest()));
    gauge('holdfast.backup.last_verified_time', Math.floor((this.#restoreTests.verified ?? 0) / 1000));
    gauge('holdfast.backup.proof_overdue', Number(this.#isRestoreTestOverdue()));
    gauge('holdfast.backup.destination_unknown', Number(isUnknown));
    const ofWindow = windowGauges(this.window.report(), this.#deps.env.clock.now());
    for (const [name, value] of Object.entries(ofWindow)) gauge(name, value);
    if (this.archiver.refreshedAt === undefined) return;
    gauge('holdfast.backup.last_backup_time', Math.floor((this.#lastBackup() ?? 0) / 1000));
    gauge('holdfast.backup.bytes', isUnknown ? 0 : this.archiver.catalog.bytes);
  }

  /** Detects a restore test that hangs or never starts, and so never fails. The second interval is its time to run. */
  #isRestoreTestOverdue(): boolean {
    const { verify_interval } = this.settings;
    const ageMs = this.#deps.env.clock.now() - (this.#restoreTests.verified ?? this.#begun);
    return verify_interval > 0 && ageMs > 2 * verify_interval;
  }

  #mustHaveCapacity(): void {
    if (this.#running.size >= TASKS_MAX)
      throw new Refusal(429, `${TASKS_MAX} tasks are already queued for this backup`);
  }

  #inScope(task: () => Promise<void>): void {
    this.#scope.run(task, (error) =>
      this.#log.write('error', 'a backup stopped after an error', {
        name: this.#name,
        reason: messageOf(error),
      }),
    );
  }
}
