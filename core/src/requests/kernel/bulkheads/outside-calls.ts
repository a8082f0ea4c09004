/**
 * The calls of one active role that may have changed an external system, and have yet to store the result.
 *
 * Invariants
 *   R59  A planned stop waits for these calls. The mount of a call that ends without its result stored is recorded.
 */

import type { Env } from '../../../base/env.ts';
import { createScope, withDeadline } from '../../../base/scope.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { type Ending, markRunning, recordEnding } from './interruption-records.ts';
import { roleLeft } from './reach.ts';

type Mount = Pick<MountInstance, 'prefix'>;

const PROGRESS_MS = 5000;
/** A node without a quorum must still stop. */
const RECORD_MS_MAX = 2000;
const RETRY_MS = 5000;

export class OutsideCalls {
  readonly #env: Env;
  readonly #store: Store;
  readonly #scope = createScope();
  readonly #ended: Wakeup;
  readonly #running = new Set<Mount>();
  /** Storage prefixes of the interrupted mounts that are not recorded yet. */
  readonly #unrecorded = new Set<string>();
  #isRecording = false;
  #marked: Promise<void> | undefined;
  #settling: Promise<void> | undefined;
  #stops = 0;
  #closings = 0;

  constructor(env: Env, store: Store) {
    this.#env = env;
    this.#store = store;
    this.#ended = new Wakeup(env.timers);
  }

  /** A stop is waiting, so background jobs begin no new work. */
  get isStopping(): boolean {
    return this.#stops > 0;
  }

  /** No call may begin. */
  get isClosed(): boolean {
    return this.#closings > 0 || this.#scope.signal.aborted;
  }

  /** Another stop has closed the calls, and waits for them. */
  get settling(): Promise<void> | undefined {
    return this.#settling;
  }

  /** A stop has nothing to wait for, and nothing to store. */
  get isIdle(): boolean {
    return this.#running.size + this.#unrecorded.size === 0 && this.#marked === undefined;
  }

  /** Counts a call until the returned function is called. Refusal 503 once the role is stopping. */
  begin({ prefix }: Mount): () => void {
    if (this.isClosed) throw roleLeft();
    const call = { prefix };
    this.#running.add(call);
    return () => {
      this.#running.delete(call);
      this.#ended.wake();
    };
  }

  /** Before a plugin gets a mount's storage. The marker outlasts a crash, which may interrupt any of its calls. */
  markRunning(): Promise<void> {
    this.#marked ??= markRunning(this.#store).catch((failure: unknown) => {
      // Reads must keep working on a full disk.
      this.#marked = undefined;
      this.#warn('failed to record that plugins are running', { reason: String(failure) });
    });
    return this.#marked;
  }

  /** Records the mount, and retries for as long as the role lasts. */
  interrupted({ prefix }: Mount): void {
    if (this.#scope.signal.aborted) return;
    this.#unrecorded.add(prefix);
    if (this.#isRecording) return;
    this.#isRecording = true;
    this.#scope.run(
      async (signal) => {
        // The pause also bounds the writes for a plugin that keeps crashing.
        for (; this.#unrecorded.size > 0; await this.#env.timers.sleep(RETRY_MS, signal))
          if (!this.isClosed) await this.#record({ prefixes: [...this.#unrecorded], isStopped: false });
        this.#isRecording = false;
      },
      () => undefined,
    );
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
   * After `close`: waits for all calls until the monotonic time `end`, records the others, and removes the marker. Stops that
   * overlap share this. Never rejects.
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
      await this.#ended.until(() => left() === 0, Math.min(leftMs, waited > 0 ? PROGRESS_MS : 1000));
    }
    // The requests of these calls return to the gate, to commit their leases.
    if (awaited.length > 0) await timers.sleep(0);
  }

  async #recordStop(): Promise<void> {
    if (this.isIdle || this.#scope.signal.aborted) return;
    const prefixes = [...this.#unrecorded];
    const marked = this.#marked;
    this.#marked = undefined;
    await withDeadline(this.#env.timers, RECORD_MS_MAX, 'timed out', async () => {
      await marked;
      await this.#record({ prefixes, isStopped: true });
    }).catch(() => this.#warn('timed out recording the stop of plugins', {}));
  }

  end(): Promise<void> {
    return this.#scope.end();
  }

  /** Never rejects. */
  async #record(ending: Ending): Promise<void> {
    try {
      await recordEnding(this.#env, this.#store, ending);
      for (const prefix of ending.prefixes) this.#unrecorded.delete(prefix);
    } catch (failure) {
      this.#warn('failed to record interrupted calls', {
        storage: ending.prefixes.join(),
        reason: String(failure),
      });
    }
  }

  #warn(message: string, fields: Record<string, string>): void {
    this.#env.log.named('core').write('warn', message, fields);
  }
}
