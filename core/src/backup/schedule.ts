/**
 * Decides when one backup does what, for as long as this cluster is active. Full backups and proofs take turns, and
 * increments go on beside them.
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
import { Catalog, shownSpan } from './catalog.ts';
import type { BackupDeps } from './deps.ts';
import type { ReadListener } from './fill.ts';
import { shownGap } from './gap.ts';
import { UNLOADED } from './loaded/rows.ts';
import { shownMoment } from './moment.ts';
import { ORDERS_PREFIX, PROOFS_PREFIX, type Proofs, type StoredBackup } from './rows.ts';
import { type Settings, urlOf } from './settings.ts';
import { TOO_LARGE } from './spool.ts';
import { planOfProof, prove } from './verify.ts';
import { WindowMonitor } from './window-monitor.ts';
import { windowGauges } from './window-report.ts';

/** Between two looks at the clock. The first comes this long after a promotion, which has better things to do. */
const TICK_MS = 500;
/** The pause after a failure doubles from the first to the second, and is at most the interval of the task. */
const RETRY_MS_MIN = 5000;
const RETRY_MS_MAX = 900_000;
const TASKS_MAX = 8;
/** The destination is read this often, or at the interval of the backup when that is shorter. */
const LOOK_EVERY_MS = 60_000;
/** These reads take at most this share of the time. */
const LOOK_SHARE = 1 / 10;
/** S3 bills each page of a listing, so the pause is also at least this long for each file. */
const LOOK_PAUSE_MS_PER_FILE = 30;
/** A destination that takes longer to list is unknown until it has answered. */
const LOOK_MS_MAX = 10_000;
/** Clients poll the status during a long task. They get the last listing during that pause, but for this long at most. */
const POLLED_LOOK_MS_MAX = 5000;
/** The holders of new key shares wait this long for a backup, and get a warning after that. */
const NEW_KEYS_MS_MAX = 5000;
const NEW_KEYS_POLL_MS = 20;

const GAUGES_OF_ALERTS = ['failing', 'proof_overdue', 'destination_unknown'];
const NOTHING_KNOWN = { catalog: new Catalog(), lastFull: undefined };

type Running = { readonly task: BackupTask; readonly started: number; share: number };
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
  readonly #longWork = new Mutex();
  readonly #running = new Set<Running>();
  readonly #last: Partial<Record<BackupTask, Attempt>> = {};
  #proofs: Proofs;
  /** The name of a full backup whose proof found damage: a new one takes its place at once. */
  #damaged: string | undefined;
  /** The operator's requests that are not done, by kind. A backup settles those that came before it began. */
  readonly #ordered = { full: 0, increment: 0 };
  /** Undefined during a scheduled look. */
  #nextLook: { readonly from: number; readonly pauseMs: number } | undefined;
  #lookMs = 0;
  /** Whether the history has the present shortfall of the destination. */
  #isShortfallNoted = false;
  /** The WAL of a secondary begins with its sync. It can continue the files only once they reach that point. */
  #hasNewSecondary = false;
  #secondaries: readonly string[] = [];

  constructor(deps: BackupDeps, backup: StoredBackup) {
    const { name, settings, proofs, isFullOrdered } = backup;
    this.settings = settings;
    this.archiver = new Archiver(deps, settings, this.#scope.signal, (time) => this.#isLost(time));
    this.window = new WindowMonitor(deps, backup, this.archiver, this.#scope.signal);
    this.#deps = deps;
    this.#name = name;
    this.#begun = deps.env.clock.now();
    this.#proofs = proofs;
    this.#ordered.full = Number(isFullOrdered);
    this.#nextLook = { from: this.#begun, pauseMs: this.#lookEveryMs() };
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
    // An alert must not go on for a backup that has ended here.
    for (const gauge of GAUGES_OF_ALERTS)
      this.#deps.env.metrics.gauge(`holdfast.backup.${gauge}`, 0, { name: this.#name });
    this.#deps.env.metrics.withdraw(/^holdfast\.backup\.(last_|bytes|window_)/, { name: this.#name });
    return this.#scope.end();
  }

  /** The request stands until it is done. That for a full backup also outlasts a restart. */
  async runNow(full: boolean): Promise<void> {
    this.#mustHaveRoom();
    const { archiver } = this;
    if (full || !archiver.isIncremental) {
      this.#ordered.full += 1;
      this.#beginFullIfDue();
      await this.#storeOrder();
      return;
    }
    this.#ordered.increment += 1;
    if (archiver.tip === undefined || this.#last.full?.failures) this.#beginFullIfDue();
    else this.#beginIncrement();
  }

  /** Refusal 503 while the window is unknown. */
  async acceptWindow(): Promise<void> {
    this.#mustHaveRoom();
    await this.#look();
    if (this.#destinationState() === 'unknown') throw new Refusal(503, this.#destinationError());
    await this.window.accept();
  }

  /** Backs up a rekey or a root key rotation that has just been committed. Whether the destination has it. */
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

  /** Reads the destination, so that `row` tells what it holds now. A failure shows there. */
  async refresh(): Promise<void> {
    const isPolled = [...this.#running].some(({ task }) => task !== 'increment');
    const ageMs = Math.abs(this.#deps.env.clock.now() - (this.archiver.looked ?? 0));
    if (isPolled && ageMs < intervalAfter(this.#lookMs, LOOK_SHARE, 0, POLLED_LOOK_MS_MAX)) return;
    await this.#look();
  }

  /** Refusal 400 for a moment that no backup covers: that is no failure of the backup. */
  async verifyNow(moment: number | undefined): Promise<void> {
    if (moment !== undefined) {
      await planOfProof(this.archiver, moment).catch((error: unknown) => {
        throw new Refusal(statusForFailure(error), messageOf(error));
      });
    }
    this.#mustHaveRoom();
    // The first full backup may not have had its turn yet.
    if (this.#last.full === undefined && this.archiver.lastFull === undefined) this.#beginFullIfDue();
    this.#begin('verify', (progress) => this.#verify(moment, progress));
  }

  row(): BackupRow {
    const { looked, retentionWarning } = this.archiver;
    const state = this.#destinationState();
    const { catalog, lastFull } = state === 'unknown' ? NOTHING_KNOWN : this.archiver;
    const [first] = this.#running;
    return {
      name: this.#name,
      url: urlOf(this.settings),
      destination_state: state,
      destination_checked: shownMoment(looked),
      last_full: shownMoment(lastFull?.time),
      last_backup: shownMoment(this.#lastBackup()),
      next_full: looked === undefined ? '' : rfc3339(Math.max(this.#nextFull(), this.#deps.env.clock.now())),
      last_error: this.#error(),
      files: catalog.files.length,
      bytes: catalog.bytes,
      windows: this.window.spans().map(shownSpan),
      incremental: this.archiver.isIncremental,
      recovery_window: this.window.shown(),
      gaps: catalog.gaps().map(shownGap),
      retention_warning: retentionWarning,
      running:
        first === undefined
          ? null
          : { task: first.task, started: rfc3339(first.started), percent: Math.floor(100 * first.share) },
      tasks: [...this.#running].map(({ task }) => task),
      last_verified: shownMoment(this.#proofs.verified),
      proof: this.#proofs.newest ?? null,
    };
  }

  /** '' when the destination holds a backup and nothing fails. It names no path: the readiness check needs no token. */
  problem(): string {
    const state = this.#destinationState();
    if (state === 'unknown') return 'The contents of the destination are unknown.';
    if (state === 'incomplete') return 'Files of the backup are missing or damaged.';
    if (this.#error() !== '') return 'The last backup failed.';
    if (state === 'empty') return 'The destination contains no full backup.';
    return this.#hasFailedProof() ? 'The last restore test failed.' : '';
  }

  /** The answer of Vault's snapshot-auto/status. */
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
      last_snapshot_start: shownMoment(started),
      last_snapshot_end: shownMoment(counts ? attempt.ended : lastFull?.time),
      last_snapshot_error: attempt?.error || this.#destinationError(),
      last_snapshot_url: url,
      next_snapshot_start: this.row().next_full,
      snapshot_start: shownMoment([...this.#running].find(({ task }) => task === 'full')?.started ?? started),
      snapshot_url: url,
    };
  }

  #tick(): void {
    const { archiver } = this;
    const { interval, increment_interval, verify_interval } = this.settings;
    if (
      this.#nextLook &&
      hasElapsed(this.#nextLook.from, this.#nextLook.pauseMs, this.#deps.env.clock.now())
    ) {
      this.#nextLook = undefined;
      this.#inScope(() => this.#look());
    }
    this.#noteShortfall();
    const secondaries = this.#streamingSecondaries();
    this.#hasNewSecondary ||= secondaries.some((id) => !this.#secondaries.includes(id));
    this.#secondaries = secondaries;
    if (archiver.tip) {
      const due = this.#nextIncrement(this.#past(archiver.tip.time));
      if (this.#isDue('increment', due, increment_interval)) this.#beginIncrement();
    }
    if (archiver.lastFull && this.#isDue('verify', this.#nextProof(), verify_interval)) {
      this.#begin('verify', (progress) => this.#verify(undefined, progress));
    }
    if (this.#isDue('full', this.#nextFull(), interval)) this.#beginFullIfDue();
  }

  #streamingSecondaries(): readonly string[] {
    return this.#deps.replication.guard.following().map(({ clusterId }) => clusterId);
  }

  async #look(): Promise<void> {
    const { clock, timers } = this.#deps.env;
    const { archiver } = this;
    // A rekey may also arrive by replication or put-back. If this read fails, the next look repeats it.
    await this.window.readKeys().catch(() => undefined);
    const begun = clock.monotonic();
    const waiting = createScope(this.#scope.signal);
    const late = timers.sleep(LOOK_MS_MAX, waiting.signal).then(() => {
      archiver.unreadable ||= `no response within ${LOOK_MS_MAX / 1000} s`;
    });
    // The archiver keeps the reason of a failure.
    await Promise.race([archiver.look(), late]).catch(() => undefined);
    await waiting.end();
    this.#lookMs = clock.monotonic() - begun;
    const pauseMs =
      archiver.unreadable === ''
        ? Math.max(
            intervalAfter(this.#lookMs, LOOK_SHARE, this.#lookEveryMs()),
            LOOK_PAUSE_MS_PER_FILE * archiver.catalog.files.length,
          )
        : RETRY_MS_MIN;
    this.#nextLook = { from: clock.now(), pauseMs };
    this.#noteShortfall();
    void this.#reviewWindow();
    if (!this.#scope.signal.aborted) this.#gauge();
  }

  /** Backups must go on while the storage takes no writes. The record stays in memory then, and the next review stores it. */
  #reviewWindow(): Promise<void> {
    this.window.review();
    return this.window.save().catch((error: unknown) => {
      const fields = { name: this.#name, reason: messageOf(error) };
      if (!this.#scope.signal.aborted)
        this.#log.write('warn', 'could not store the recovery window; retrying', fields);
    });
  }

  #lookEveryMs(): number {
    return Math.min(LOOK_EVERY_MS, this.settings.increment_interval || this.settings.interval);
  }

  /** The next backup closes a gap within seconds, so log and history tell the operator that files went missing. */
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
    if (lastFull !== undefined || this.#proofs.newest?.passed !== true) return;
    // The files that passed the restore test are gone.
    this.#proofs = {};
    this.#inScope(() => this.#storeProofs());
  }

  /** A proof right behind each full backup would never read an increment, so it goes ahead of it instead. */
  #nextProof(): number {
    const { interval, verify_interval } = this.settings;
    const { newest, isOwed, verified = 0 } = this.#proofs;
    if (isOwed || newest?.passed !== true) return 0;
    const [due, full] = [this.#past(verified) + verify_interval, this.#nextFull()];
    const isRightBehind = due > full && due - full < Math.min(interval, verify_interval) / 2;
    return this.archiver.isIncremental && isRightBehind ? full : due;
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

  /** After a rekey, the new key shares open no file until the next one. A full backup would push an older one out of the retention. */
  #nextIncrement(last: number): number {
    // A full backup that runs settles the requests that came before it.
    const isOrdered = this.#ordered.increment > 0 && ![...this.#running].some(({ task }) => task === 'full');
    if (isOrdered || this.archiver.shortfall !== '' || this.#hasNewSecondary || this.#isLost(last + 1))
      return 0;
    const { barrier } = this.#deps;
    const rotated = barrier.sealed() ? 0 : (barrier.rootKeyInfo().time ?? 0);
    const due = last + this.settings.increment_interval;
    return rotated > last ? Math.min(rotated, due) : due;
  }

  #nextFull(): number {
    const { lastFull, tip, isIncremental, shortfall } = this.archiver;
    if (lastFull === undefined || lastFull.name === this.#damaged || this.#ordered.full > 0) return 0;
    if (isIncremental ? tip === undefined : shortfall !== '') return 0;
    return this.#past(lastFull.time) + this.settings.interval;
  }

  /** What a wrong clock has dated in the future counts as long ago. */
  #past(time: number): number {
    return isFarFuture(time, this.#deps.env.clock.now()) ? 0 : time;
  }

  #isLost(time: number): boolean {
    return this.window.lossAt(time) !== undefined;
  }

  #isIncrementOwed(): boolean {
    return this.#ordered.increment > 0 || this.archiver.shortfall !== '';
  }

  #beginIncrement(): void {
    this.#hasNewSecondary = false;
    this.#begin('increment', async (progress) => {
      if (!this.#isIncrementOwed()) return this.archiver.increment(false, progress);
      await this.#storeOwedIncrement(progress);
      if (this.archiver.tip === undefined && !this.#last.full?.failures) this.#beginFullIfDue();
    });
  }

  async #storeOwedIncrement(progress: Progress): Promise<void> {
    const { archiver } = this;
    const { increment } = this.#ordered;
    await archiver.look();
    this.#noteShortfall();
    await archiver.increment(true, progress);
    if (archiver.tip === undefined) return;
    this.#settle('increment', increment);
    if (this.#last.increment?.failures) delete this.#last.increment;
  }

  #beginFullIfDue(): void {
    this.#begin('full', async (progress) => {
      const { archiver } = this;
      const isDue = () => this.#deps.env.clock.now() >= this.#nextFull();
      await archiver.look();
      this.#noteShortfall();
      void this.#reviewWindow();
      if (!isDue() && this.#isIncrementOwed()) await this.#storeOwedIncrement(progress);
      if (isDue()) await this.#takeFull(progress);
      // A retention that fails stays in the status until it works.
      else if (this.#last.full?.failures) await archiver.prune();
    });
  }

  async #takeFull(progress: Progress): Promise<void> {
    const { full, increment } = this.#ordered;
    await this.archiver.full(progress);
    this.#deps.replication.history.announce({
      kind: 'backup-completed',
      level: 'info',
      text: 'A full backup was stored.',
      details: { name: this.#name },
    });
    this.#settle('full', full);
    this.#settle('increment', increment);
    // The destination works again, and the next increment need not wait.
    delete this.#last.increment;
    if (full > 0) await this.#storeOrder();
    // The other nodes must stop looking for a file before it is deleted.
    await this.#reviewWindow();
    await this.archiver.prune();
  }

  #settle(kind: 'full' | 'increment', done: number): void {
    this.#ordered[kind] = Math.max(0, this.#ordered[kind] - done);
  }

  async #storeOrder(): Promise<void> {
    const key = ORDERS_PREFIX + this.#name;
    await this.#deps.barrier.transact(async (tx) => {
      if (this.#ordered.full > 0) putJson(tx, key, true);
      else tx.delete(key);
    });
  }

  async #storeProofs(): Promise<void> {
    await this.#deps.barrier.transact(async (tx) => putJson(tx, PROOFS_PREFIX + this.#name, this.#proofs));
  }

  async #verify(moment: number | undefined, progress: Progress): Promise<void> {
    const { env, replication } = this.#deps;
    const { signal } = this.#scope;
    const { proof, isDamaged } = await prove(this.#deps, this.archiver, {
      moment,
      signal,
      progress,
      onRead: this.onRead,
    });
    // Once: a destination that damages every file must not push the older ones out of the retention.
    if (isDamaged && moment === undefined) this.#damaged ??= this.archiver.lastFull?.name;
    const isOwed = moment === undefined ? !proof.passed : this.#proofs.isOwed === true;
    this.#proofs = {
      ...this.#proofs,
      newest: proof,
      isOwed,
      ...(proof.passed && !isOwed && { verified: Date.parse(proof.time) }),
    };
    if (signal.aborted) return;
    await this.#storeProofs();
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
    const running: Running = { task, started: this.#deps.env.clock.now(), share: 0 };
    const run = () =>
      this.#jobs.track(`backup ${task}`, () =>
        work((share) => {
          running.share = share;
        }),
      );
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
    const said = task === 'verify' ? 'a restore test failed' : 'a backup failed; retrying';
    this.#log.write('error', said, { name: this.#name, task, reason: error });
    const what = task === 'verify' ? 'The restore test of a backup' : 'A backup';
    if (failures === 1)
      replication.history.record('backup-failed', 'error', `${what} failed.`, { name: this.#name });
  }

  #error(): string {
    return this.#last.full?.error || this.#last.increment?.error || this.#destinationError();
  }

  #destinationError(): string {
    const { unreadable, shortfall } = this.archiver;
    return unreadable === '' ? shortfall : `cannot read the destination: ${unreadable}`;
  }

  #destinationState(): DestinationState {
    const { looked, unreadable, shortfall, lastFull } = this.archiver;
    if (looked === undefined || unreadable !== '') return 'unknown';
    if (shortfall !== '') return 'incomplete';
    return lastFull === undefined ? 'empty' : 'ok';
  }

  #hasFailedProof(): boolean {
    return this.#proofs.isOwed === true || this.#proofs.newest?.passed === false;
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
    gauge('holdfast.backup.failing', Number(this.#error() !== '' || this.#hasFailedProof()));
    gauge('holdfast.backup.last_verified_time', Math.floor((this.#proofs.verified ?? 0) / 1000));
    gauge('holdfast.backup.proof_overdue', Number(this.#isProofOverdue()));
    gauge('holdfast.backup.destination_unknown', Number(isUnknown));
    const ofWindow = windowGauges(this.window.shown(), this.#deps.env.clock.now());
    for (const [name, value] of Object.entries(ofWindow)) gauge(name, value);
    if (this.archiver.looked === undefined) return;
    gauge('holdfast.backup.last_backup_time', Math.floor((this.#lastBackup() ?? 0) / 1000));
    gauge('holdfast.backup.bytes', isUnknown ? 0 : this.archiver.catalog.bytes);
  }

  /** A proof that hangs or never gets its turn does not fail. The second interval is its time to run. */
  #isProofOverdue(): boolean {
    const { verify_interval } = this.settings;
    const ageMs = this.#deps.env.clock.now() - (this.#proofs.verified ?? this.#begun);
    return verify_interval > 0 && ageMs > 2 * verify_interval;
  }

  #mustHaveRoom(): void {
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
