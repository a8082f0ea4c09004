/**
 * Decides when one backup does what, for as long as this cluster is active. Full backups and proofs take turns, and
 * increments go on beside them.
 */
import type { BackupRow, BackupTask } from '@holdfast/api/backup';
import { putJson } from '../barrier/json-entry.ts';
import type { Log } from '../base/env.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';
import { Mutex } from '../ledger/mutex.ts';
import type { Json } from '../logical/request.ts';
import { createScope } from '../replication/scope.ts';
import { messageOf } from '../seal/share-set.ts';
import { Archiver, type Progress } from './archiver.ts';
import type { BackupDeps } from './deps.ts';
import { shownMoment } from './moment.ts';
import { PROOFS_PREFIX, type Proofs, type StoredBackup } from './rows.ts';
import { type Settings, urlOf } from './settings.ts';
import { planOfProof, prove } from './verify.ts';

/** Between two looks at the clock. The first comes this long after a promotion, which has better things to do. */
const TICK_MS = 500;
/** The pause after a failure doubles from the first to the second, and is at most the interval of the task. */
const RETRY_MS_MIN = 5000;
const RETRY_MS_MAX = 900_000;
const TASKS_MAX = 8;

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
  readonly #deps: BackupDeps;
  readonly #name: string;
  readonly #log: Log;
  readonly #begun: number;
  readonly #scope = createScope();
  readonly #longWork = new Mutex();
  readonly #running = new Set<Running>();
  readonly #last: Partial<Record<BackupTask, Attempt>> = {};
  #proofs: Proofs;
  /** The name of a full backup whose proof found damage: a new one takes its place at once. */
  #damaged: string | undefined;

  constructor(deps: BackupDeps, { name, settings, proofs }: StoredBackup) {
    this.settings = settings;
    this.archiver = new Archiver(deps, settings, this.#scope.signal);
    this.#deps = deps;
    this.#name = name;
    this.#begun = deps.env.clock.now();
    this.#proofs = proofs;
    this.#log = deps.env.log.named('backup');
  }

  start(): void {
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
    for (const gauge of ['holdfast.backup.failing', 'holdfast.backup.proof_overdue'])
      this.#deps.env.metrics.gauge(gauge, 0, { name: this.#name });
    return this.#scope.end();
  }

  runNow(full: boolean): void {
    this.#mustHaveRoom();
    const { archiver } = this;
    const wantsFull = full || !archiver.isIncremental;
    const mayNeedFull = archiver.tip === undefined || Boolean(this.#last.full?.failures);
    this.#begin(wantsFull || mayNeedFull ? 'full' : 'increment', async (progress) => {
      if (wantsFull) return archiver.full(progress);
      await archiver.look();
      await archiver.increment(true, progress);
      if (mayNeedFull || archiver.tip === undefined) this.#beginFullIfDue();
    });
  }

  /** Refusal 400 for a moment that no backup covers: that is no failure of the backup. */
  async verifyNow(moment: number | undefined): Promise<void> {
    if (moment !== undefined) {
      await planOfProof(this.archiver, moment).catch((error: unknown) => {
        throw badRequest(messageOf(error));
      });
    }
    this.#mustHaveRoom();
    if (!this.archiver.hasLooked) this.#beginFullIfDue();
    this.#begin('verify', (progress) => this.#verify(moment, progress));
  }

  row(): BackupRow {
    const { catalog, tip, lastFull, hasLooked } = this.archiver;
    const [first] = this.#running;
    return {
      name: this.#name,
      url: urlOf(this.settings),
      last_full: shownMoment(lastFull?.time),
      last_backup: shownMoment(this.#lastBackup()),
      next_full: hasLooked ? rfc3339(Math.max(this.#nextFull(), this.#deps.env.clock.now())) : '',
      last_error: this.#error(),
      files: catalog.files.length,
      bytes: catalog.bytes,
      windows: catalog.windows(tip),
      running:
        first === undefined
          ? null
          : { task: first.task, started: rfc3339(first.started), percent: Math.floor(100 * first.share) },
      tasks: [...this.#running].map(({ task }) => task),
      last_verified: shownMoment(this.#proofs.verified),
      proof: this.#proofs.newest ?? null,
    };
  }

  /** The answer of Vault's snapshot-auto/status. */
  snapshotStatus(): Json {
    const { lastFull } = this.archiver;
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
      last_snapshot_error: attempt?.error ?? '',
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
      archiver.tip &&
      this.#isDue('increment', archiver.tip.time + increment_interval, increment_interval)
    ) {
      this.#begin('increment', (progress) => archiver.increment(false, progress));
    }
    if (archiver.lastFull && this.#isDue('verify', this.#nextProof(), verify_interval)) {
      this.#begin('verify', (progress) => this.#verify(undefined, progress));
    }
    if (this.#isDue('full', this.#nextFull(), interval)) this.#beginFullIfDue();
  }

  /** A proof right behind each full backup would never read an increment, so it goes ahead of it instead. */
  #nextProof(): number {
    const { interval, verify_interval } = this.settings;
    const { newest, isOwed, verified = 0 } = this.#proofs;
    if (isOwed || newest?.passed !== true) return 0;
    const [due, full] = [verified + verify_interval, this.#nextFull()];
    const isRightBehind = due > full && due - full < Math.min(interval, verify_interval) / 2;
    return this.archiver.isIncremental && isRightBehind ? full : due;
  }

  #isDue(task: BackupTask, at: number, interval: number): boolean {
    if (interval === 0 || [...this.#running].some((running) => running.task === task)) return false;
    const now = this.#deps.env.clock.now();
    const last = this.#last[task];
    if (last === undefined || last.failures === 0) return now >= at;
    return now >= last.ended + Math.min(interval, RETRY_MS_MAX, RETRY_MS_MIN * 2 ** (last.failures - 1));
  }

  #nextFull(): number {
    const { lastFull, tip, isIncremental } = this.archiver;
    if (lastFull === undefined || lastFull.name === this.#damaged || (isIncremental && tip === undefined))
      return 0;
    return lastFull.time + this.settings.interval;
  }

  #beginFullIfDue(): void {
    this.#begin('full', async (progress) => {
      await this.archiver.look();
      if (this.#deps.env.clock.now() >= this.#nextFull()) await this.archiver.full(progress);
      // A retention that fails stays in the status until it works.
      else if (this.#last.full?.failures) await this.archiver.prune();
    });
  }

  async #verify(moment: number | undefined, progress: Progress): Promise<void> {
    const { barrier, env, replication } = this.#deps;
    const { signal } = this.#scope;
    const { proof, isDamaged } = await prove(this.#deps, this.archiver, { moment, signal, progress });
    // Once: a destination that damages every file must not push the older ones out of the retention.
    if (isDamaged && moment === undefined) this.#damaged ??= this.archiver.lastFull?.name;
    const isOwed = moment === undefined ? !proof.passed : this.#proofs.isOwed === true;
    const proofs = {
      ...this.#proofs,
      newest: proof,
      isOwed,
      ...(proof.passed && !isOwed && { verified: Date.parse(proof.time) }),
    };
    this.#proofs = proofs;
    if (signal.aborted) return;
    await barrier.transact(async (tx) => putJson(tx, PROOFS_PREFIX + this.#name, proofs));
    if (!proof.passed) throw new Error(proof.error);
    if (moment === undefined) this.#damaged = undefined;
    env.metrics.sample('holdfast.backup.restore_time', proof.duration_ms, { name: this.#name });
    this.#log.write('info', 'a restore of the backup had the same root', {
      name: this.#name,
      root: proof.root,
    });
    replication.history.record('backup-verified', 'info', 'A restore of the backup had the same root.');
  }

  #begin(task: BackupTask, work: (progress: Progress) => Promise<void>): void {
    const running: Running = { task, started: this.#deps.env.clock.now(), share: 0 };
    const run = () =>
      work((share) => {
        running.share = share;
      });
    this.#running.add(running);
    this.#inScope(async () => {
      const error = await (task === 'increment' ? run() : this.#longWork.run(run)).then(() => '', messageOf);
      this.#running.delete(running);
      if (!this.#scope.signal.aborted) this.#ended(running, error);
    });
  }

  #ended({ task, started }: Running, error: string): void {
    const { env, replication } = this.#deps;
    const failures = error === '' ? 0 : (this.#last[task]?.failures ?? 0) + 1;
    this.#last[task] = { started, ended: env.clock.now(), error, failures };
    if (error === '') {
      // The destination works again, and the next attempt of the other kind need not wait.
      if (task === 'full') delete this.#last.increment;
      return;
    }
    this.#log.write('error', 'a backup failed; trying again', { name: this.#name, task, reason: error });
    const what = task === 'verify' ? 'The proof of a backup' : 'A backup';
    if (failures === 1) replication.history.record('backup-failed', 'error', `${what} failed.`);
  }

  #error(): string {
    return this.#last.full?.error || this.#last.increment?.error || '';
  }

  #lastBackup(): number | undefined {
    const { tip, lastFull } = this.archiver;
    return lastFull && Math.max(lastFull.time, tip?.time ?? 0);
  }

  #gauge(): void {
    const gauge = (name: string, value: number) =>
      this.#deps.env.metrics.gauge(name, value, { name: this.#name });
    const { isOwed = false, newest } = this.#proofs;
    gauge('holdfast.backup.failing', Number(this.#error() !== '' || isOwed || newest?.passed === false));
    gauge('holdfast.backup.last_verified_time', Math.floor((this.#proofs.verified ?? 0) / 1000));
    gauge('holdfast.backup.proof_overdue', Number(this.#isProofOverdue()));
    if (!this.archiver.hasLooked) return;
    gauge('holdfast.backup.last_backup_time', Math.floor((this.#lastBackup() ?? 0) / 1000));
    gauge('holdfast.backup.bytes', this.archiver.catalog.bytes);
  }

  /** A proof that hangs or never gets its turn does not fail. The second interval is its time to run. */
  #isProofOverdue(): boolean {
    const { verify_interval } = this.settings;
    const ageMs = this.#deps.env.clock.now() - (this.#proofs.verified ?? this.#begun);
    return verify_interval > 0 && ageMs > 2 * verify_interval;
  }

  #mustHaveRoom(): void {
    if (this.#running.size >= TASKS_MAX)
      throw new Refusal(429, `${TASKS_MAX} tasks of this backup wait already`);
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
