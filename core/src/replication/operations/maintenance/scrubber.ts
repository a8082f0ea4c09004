import type { Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import { Jobs } from '../../../base/jobs.ts';
import { orAborted } from '../../../base/scope.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import {
  FIRST_SCRUB_MS,
  PAUSE_MS_MAX,
  PROGRESS_LOG_MS,
  SLEEP_MS_MAX,
  scrubPace,
} from '../../../storage/ledger/integrity/scrub-pace.ts';
import type { CheckStep } from '../../../storage/ledger/ledger.ts';
import { adoptedAt } from '../../dr/adopted-damage.ts';
import type { Dr } from '../../dr/dr.ts';
import { lastCheck } from '../../dr/facts/last-check.ts';
import type { MerkleChecker } from './merkle-check.ts';

const RETRY_MS = 10_000;
const GAUGE_MS = 5000;

/** Runs the background scrub of all stored data, and starts repairs of the damage that it finds. */
export class Scrubber {
  readonly #dr: Dr;
  readonly #merkle: MerkleChecker;
  readonly #jobs: Jobs;
  readonly #waiters: Wakeup;
  /** Monotonic ms: when a scrub last ended or this node became active, when the next is due, and when a result was stored. */
  #endedAt = 0;
  #dueAt = 0;
  #recordedAt = 0;

  constructor(dr: Dr, merkle: MerkleChecker) {
    this.#dr = dr;
    this.#merkle = merkle;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
    this.#waiters = new Wakeup(dr.deps.env.timers);
  }

  /** Starts scrubbing. Previously known damage counts until a check clears it. */
  async start(sealed: Signal): Promise<void> {
    const { env, barrier } = this.#dr.deps;
    const { integrity } = barrier.ledger;
    this.#endedAt = env.clock.monotonic();
    this.#recordedAt = this.#endedAt;
    this.#dueAt = this.#endedAt + FIRST_SCRUB_MS;
    if ((await barrier.read(lastCheck).catch(() => undefined))?.corrupted) {
      // On Raft that result may be another node's, so it only starts a check.
      if (barrier.ledger.member === undefined) integrity.report();
      else integrity.requestRepair();
    }
    integrity.onChange = () => this.wake();
    env.metrics.increment('vault.storage.repaired_entries', 0);
    this.#publish();
    this.#jobs.start(sealed);
    this.#jobs.once({
      name: 'watch for damaged data',
      failure: ['error', 'the scrub has stopped'],
      run: (signal) => this.#run(signal),
    });
    this.#jobs.every(GAUGE_MS, {
      name: 'update the scrub metrics',
      failure: ['error', 'could not update the scrub metrics'],
      run: async () => this.#publish(),
    });
  }

  async stop(): Promise<void> {
    const { env, barrier } = this.#dr.deps;
    barrier.ledger.integrity.onChange = undefined;
    await this.#jobs.stop();
    env.metrics.gauge('vault.storage.damaged', -1);
    env.metrics.gauge('vault.storage.scrub_age_seconds', -1);
  }

  /** Updates the gauges, and makes the background task check whether it has urgent work. */
  wake(): void {
    this.#publish();
    this.#waiters.wake();
  }

  async #run(signal: Signal): Promise<void> {
    const { deps, state, log } = this.#dr;
    const { integrity } = deps.barrier.ledger;
    signal.addEventListener('abort', () => this.#waiters.wake(), { once: true });
    const isReplacing = () => state.role() === 'bootstrapping';
    const isUrgent = () => !isReplacing() && (integrity.isNew || this.#isAwaited());
    // A restore or a storage outage can make a single scan fail, so the first failures are logged only at debug level.
    const failures = new FailureLog(deps.env.clock, log, RETRY_MS + 2 * SLEEP_MS_MAX, 'error');
    for (;;) {
      await this.#waiters.until(() => signal.aborted || isUrgent(), RETRY_MS);
      if (signal.aborted) return;
      try {
        // A repair waits for the command lock, which sealing holds while it waits for this task.
        if (!isReplacing()) await orAborted(this.#work(signal), signal);
        failures.succeeded();
        // Damage that is reported again and again must not keep the node busy.
        if (integrity.isNew) await deps.env.timers.sleep(SLEEP_MS_MAX, signal);
      } catch (error) {
        if (signal.aborted) return;
        const pauseMs = failures.reason === undefined ? SLEEP_MS_MAX : RETRY_MS;
        failures.failed('warn', 'could not check the stored data; retrying', error);
        await deps.env.timers.sleep(pauseMs, signal);
      }
    }
  }

  /**
   * Whether a scrub is needed now: the files copied by an initial sync are not verified yet, or a secondary is waiting for this
   * primary to verify its data.
   */
  #isAwaited(): boolean {
    const { deps, copy } = this.#dr;
    const { ledger } = deps.barrier;
    if (ledger.integrity.isDamaged || ledger.repairing()) return false;
    return ledger.integrity.isCheckRequested || copy.progress() !== undefined;
  }

  async #work(signal: Signal): Promise<void> {
    const { env, barrier } = this.#dr.deps;
    const { integrity } = barrier.ledger;
    const isDue = env.clock.monotonic() >= this.#dueAt && !barrier.ledger.repairing();
    if (integrity.isNew) await this.#jobs.track('repair damaged data', () => this.#merkle.repair());
    else if (isDue || this.#isAwaited()) await this.#jobs.track('scrub', () => this.#scrub(signal));
    else await this.#merkle.retry();
  }

  async #scrub(signal: Signal): Promise<void> {
    const { deps, log, copy } = this.#dr;
    const { env, barrier } = deps;
    const { ledger } = barrier;
    const started = env.clock.monotonic();
    const isCopy = copy.progress() !== undefined;
    const reportCheckPassed = ledger.integrity.beginCheck();
    const pace = scrubPace({ ...env, log }, () => this.#isAwaited(), signal);
    const step: CheckStep = async (checked, total) => {
      if (signal.aborted) throw signal.reason;
      // Known damage needs a repair first.
      if (ledger.integrity.isNew) throw new DamagedData('a read has found damage');
      copy.report({ checked, total });
      await pace.step(checked, total);
    };
    if (!(await ledger.isIntact(step)) || ledger.integrity.isDamaged) await this.#merkle.repair();
    else if (isCopy || started - this.#recordedAt >= PAUSE_MS_MAX) {
      await this.#merkle.record(false);
      this.#recordedAt = started;
    }
    this.#endedAt = env.clock.monotonic();
    if (this.#endedAt >= this.#dueAt) this.#dueAt = this.#endedAt + pace.pauseMs();
    if (ledger.integrity.isDamaged) return;
    reportCheckPassed({ adoptedAt: await barrier.read(adoptedAt) });
    const ms = Math.round(this.#endedAt - started);
    if (isCopy) log.write('info', 'verified the copied data', { ms });
    else log.write(ms < PROGRESS_LOG_MS ? 'debug' : 'info', 'scrub finished: the data is intact', { ms });
  }

  #publish(): void {
    const { env, barrier } = this.#dr.deps;
    env.metrics.gauge('vault.storage.damaged', Number(barrier.ledger.integrity.isDamaged));
    env.metrics.gauge(
      'vault.storage.scrub_age_seconds',
      Math.floor((env.clock.monotonic() - this.#endedAt) / 1000),
    );
  }
}
