/**
 * Tracks an active node's calls that may have changed an external system, and have yet to store the result. A stored marker says
 * whether plugins are running, so that the next active node can detect a crash.
 *
 * Invariant R59: a planned stop waits for these calls. The mount of a call that ends without its result stored is recorded as
 * interrupted.
 */

import type { Env } from '../../../base/env.ts';
import { Mutex } from '../../../base/mutex.ts';
import { createScope, withDeadline } from '../../../base/scope.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { roleChangeRefusal } from './external-runner.ts';
import { findUncleanStop, recordCalls, type UncleanStop } from './interruption-records.ts';

type Mount = Pick<MountInstance, 'prefix'>;

/** A wait is logged after this long, and then every PROGRESS_MS. */
const FIRST_PROGRESS_MS = 1000;
const PROGRESS_MS = 5000;
/** Time limit for recording interrupted mounts: a node without a quorum must still stop. */
const RECORD_MS_MAX = 2000;
const RETRY_MS = 5000;

/** Counts the external calls in progress, so that a planned stop can wait for them and record those that it interrupts. */
export class ExternalCallTracker {
  readonly #env: Env;
  readonly #store: Store;
  readonly #scope = createScope();
  readonly #ended: Wakeup;
  readonly #running = new Set<Mount>();
  /** Storage prefixes of the interrupted mounts that are not recorded yet. */
  readonly #unrecorded = new Set<string>();
  readonly #records = new Mutex();
  /** The predecessor's unclean stop, until it is recorded. */
  #uncleanStop: UncleanStop | undefined;
  /**
   * Whether a plugin has been given a mount's storage since the last stop, and whether the stored marker says so, if that is
   * known.
   */
  #hasPlugins = false;
  #isMarked: boolean | undefined = false;
  #isRecording = false;
  #settling: Promise<void> | undefined;
  #stops = 0;
  #closings = 0;

  constructor(env: Env, store: Store) {
    this.#env = env;
    this.#store = store;
    this.#ended = new Wakeup(env.timers);
  }

  /** Whether a stop is waiting. Background jobs then begin no new work. */
  get isStopping(): boolean {
    return this.#stops > 0;
  }

  /** Whether new calls are refused. */
  get isClosed(): boolean {
    return this.#closings > 0 || this.#scope.signal.aborted;
  }

  /** Defined while another stop has closed the tracker and is waiting for the calls. */
  get settling(): Promise<void> | undefined {
    return this.#settling;
  }

  /** Whether a stop would have nothing to wait for and nothing to store. */
  get isIdle(): boolean {
    return this.#running.size === 0 && !this.#hasPlugins && this.#isRecorded();
  }

  /** Counts a call until the returned function is called. Refusal 503 once the role is stopping. */
  begin({ prefix }: Mount): () => void {
    if (this.isClosed) throw roleChangeRefusal();
    const call = { prefix };
    this.#running.add(call);
    return () => {
      this.#running.delete(call);
      this.#ended.wake();
    };
  }

  /**
   * Records the predecessor's unclean stop. Call it at the start of the role, before any plugin runs. Reads must keep working on
   * a full disk, so a failed write is only retried.
   */
  async recordUncleanStop(): Promise<void> {
    this.#uncleanStop = await findUncleanStop(this.#env, this.#store);
    await this.#recordOrRetry();
  }

  /**
   * Stores the running marker before a plugin gets a mount's storage. The marker survives a crash, which may interrupt any of its
   * calls. Never rejects.
   */
  markRunning(): Promise<void> {
    this.#hasPlugins = true;
    return this.#recordOrRetry();
  }

  /** Records the mount as interrupted, and retries for as long as the role lasts. */
  interrupted({ prefix }: Mount): void {
    if (this.#scope.signal.aborted) return;
    this.#unrecorded.add(prefix);
    this.#keepRecording();
  }

  /** Pauses the background jobs until the returned function is called. */
  pause(): () => void {
    this.#stops += 1;
    return () => void this.#stops--;
  }

  /** Refuses new calls until the returned function is called. */
  close(): () => void {
    this.#closings += 1;
    return () => void this.#closings--;
  }

  /**
   * Call it after `close`. Waits for all calls until the monotonic time `end`, records the mounts of the unfinished ones as
   * interrupted, and clears the marker. Concurrent stops share one run. Never rejects.
   */
  settle(end: number, closeSessions: () => Promise<void>): Promise<void> {
    const finished = async () => {
      await this.finish(end);
      for (const { prefix } of this.#running) this.#unrecorded.add(prefix);
    };
    this.#settling ??= Promise.all([finished(), closeSessions()])
      .then(() => this.#recordStop())
      .finally(() => {
        this.#settling = undefined;
      });
    return this.#settling;
  }

  /** Waits for the calls that are running now, until the monotonic time `end`. */
  async finish(end: number): Promise<void> {
    const { clock, log, timers } = this.#env;
    const awaited = [...this.#running];
    const left = () => awaited.filter((call) => this.#running.has(call)).length;
    for (let waited = 0; left() > 0 && clock.monotonic() < end; waited++) {
      const leftMs = end - clock.monotonic();
      if (waited > 0) {
        const fields = { calls: left(), timeout: `${Math.ceil(leftMs / 1000)}s` };
        log.named('core').write('info', 'waiting for calls to external systems to finish', fields);
      }
      await this.#ended.until(
        () => left() === 0,
        Math.min(leftMs, waited > 0 ? PROGRESS_MS : FIRST_PROGRESS_MS),
      );
    }
    // Yield once, so that the requests of these calls can resume and commit their leases.
    if (awaited.length > 0) await timers.sleep(0);
  }

  end(): Promise<void> {
    return this.#scope.end();
  }

  async #recordStop(): Promise<void> {
    if (this.isIdle || this.#scope.signal.aborted) return;
    this.#hasPlugins = false;
    await withDeadline(this.#env.timers, RECORD_MS_MAX, 'timed out', () => this.#record()).catch(() =>
      this.#warn('timed out recording the stop of plugins', {}),
    );
  }

  #isRecorded(): boolean {
    return (
      this.#unrecorded.size === 0 && this.#uncleanStop === undefined && this.#isMarked === this.#hasPlugins
    );
  }

  async #recordOrRetry(): Promise<void> {
    await this.#record();
    this.#keepRecording();
  }

  #keepRecording(): void {
    if (this.#isRecording || this.#isRecorded() || this.#scope.signal.aborted) return;
    this.#isRecording = true;
    this.#scope.run(
      async (signal) => {
        // The pause also bounds the writes for a plugin that keeps crashing.
        for (; !this.#isRecorded(); await this.#env.timers.sleep(RETRY_MS, signal))
          if (!this.isClosed) await this.#record();
        this.#isRecording = false;
      },
      () => undefined,
    );
  }

  /** Stores whatever is not recorded yet. Never rejects. */
  #record(): Promise<void> {
    return this.#records.run(async () => {
      if (this.#isRecorded() || this.#scope.signal.aborted) return;
      const [prefixes, isRunning, uncleanStop] = [[...this.#unrecorded], this.#hasPlugins, this.#uncleanStop];
      try {
        await recordCalls(this.#env, this.#store, { prefixes, isRunning, uncleanStop });
        for (const prefix of prefixes) this.#unrecorded.delete(prefix);
        if (uncleanStop) this.#uncleanStop = undefined;
        this.#isMarked = isRunning;
      } catch (failure) {
        // The failed write may have been committed anyway.
        this.#isMarked = undefined;
        this.#warn('failed to record running plugins or interrupted calls', {
          storage: prefixes.join(),
          reason: String(failure),
        });
      }
    });
  }

  #warn(message: string, fields: Record<string, string>): void {
    this.#env.log.named('core').write('warn', message, fields);
  }
}
