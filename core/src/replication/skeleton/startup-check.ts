/**
 * The check that a primary runs before it serves, after a start or a process pause (invariant R8). A secondary may have been
 * promoted meanwhile, so the primary acknowledges nothing until each one has reported the epochs that it knows. Secondaries dial
 * and do not listen, so the primary opens its port and waits for them. A DR primary meanwhile calls them, and a promoted one
 * answers. A secondary that is down costs only the bounded wait: the primary cannot tell an outage from a network partition.
 */

import type { Env, Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { ANNOUNCE_MS, HEARTBEAT_MS, STARTUP_CHECK_MS_MAX } from '../../base/limits.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import type { EnrolledSecondary } from '../link/enroll/registry.ts';
import type { PauseDetector } from './process-pause.ts';

/**
 * How long to wait for a cluster that was restored from a snapshot of this one and may be serving. No secondary knows of it, but
 * it dials this primary every ANNOUNCE_MS. The wait is twice that, because connecting takes time too.
 */
const COPY_WAIT_MS: number = 2 * ANNOUNCE_MS;
/** A frame that arrives sooner after a pause may have waited in a buffer, ms. */
const BUFFERED_MS = HEARTBEAT_MS / 4;

export class StartupCheck {
  readonly #env: Env;
  readonly #scope: Scope;
  readonly #pauses: PauseDetector;
  readonly #repeatCheck: () => Promise<void>;
  #round: Round | undefined;
  #pending: Promise<void> | undefined;
  /** Monotonic time at which the last pause was detected. */
  #resumed = Number.NEGATIVE_INFINITY;

  /** Every wait ends with `scope`. After a process pause, requests wait for `askAgain`, which repeats the check. */
  constructor(env: Env, scope: Scope, pauses: PauseDetector, askAgain: () => Promise<void>) {
    this.#env = env;
    this.#scope = scope;
    this.#pauses = pauses;
    this.#repeatCheck = askAgain;
  }

  /** Starts watching for process pauses, so that an idle primary detects one too. */
  watch(): void {
    new Jobs(this.#env, 'replication', this.#scope).every(HEARTBEAT_MS, {
      name: 'check for a newer epoch after a pause',
      run: async () => void this.settled(),
      failure: (error) => void this.#failed(error),
    });
  }

  /** Returns the promise that requests wait for. It first starts a check if the process was paused. */
  settled(): Promise<void> | undefined {
    // A role that is stopping does not consume a detected pause, so that the next role detects it and runs the check.
    if (!this.#scope.signal.aborted && this.#pauses.detected()) {
      this.#resumed = this.#env.clock.monotonic();
      this.holdUntil(this.#repeatCheck().catch((error: unknown) => this.#failed(error)));
    }
    return this.#pending;
  }

  /** The running check, or undefined if there is none. */
  pending(): Promise<void> | undefined {
    return this.#pending;
  }

  /** Keeps the check pending until `work` has ended too. */
  holdUntil(work: Promise<void>): void {
    const before = this.#pending;
    const pending: Promise<void> = work
      .then(() => before)
      .finally(() => {
        if (this.#pending === pending) this.#pending = undefined;
      });
    this.#pending = pending;
  }

  /**
   * Starts waiting for each of `secondaries` to report its epoch and, with `mayHaveCopy`, for a restored copy of this cluster to
   * dial. It replaces a wait that is running.
   */
  beginRound(secondaries: readonly EnrolledSecondary[], mayHaveCopy = false): Promise<void> {
    // A secondary that never used its activation token has no data to be promoted with.
    const ids = secondaries.filter(({ usedBy }) => usedBy !== undefined).map(({ id }) => id);
    this.endRound();
    this.#round = new Round(this.#env, ids, mayHaveCopy, this.#scope.signal);
    return this.#round.ended;
  }

  /** Records that the secondary `id` knows of no other primary. */
  answered(id: string): void {
    this.#round?.answered(id);
  }

  /**
   * Like `answered`, for a primary that keeps its connections through a process pause. It ignores a frame that may have been
   * buffered during the pause.
   */
  frameReceived(id: string): void {
    // This frame may be the first event after the pause.
    void this.settled();
    if (this.#env.clock.monotonic() - this.#resumed >= BUFFERED_MS) this.answered(id);
  }

  endRound(): void {
    this.#round?.end();
  }

  #failed(error: unknown): void {
    const log = this.#env.log.named('replication');
    log.write('warn', 'could not ask the secondaries; continuing as primary', { error: String(error) });
  }
}

class Round {
  readonly #scope: Scope;
  readonly #missing: Set<string>;
  readonly #done = Promise.withResolvers<void>();
  readonly ended: Promise<void> = this.#done.promise;
  #awaitsCopy: boolean;

  constructor(env: Env, ids: readonly string[], mayHaveCopy: boolean, signal: Signal) {
    const log = env.log.named('replication');
    this.#scope = createScope(signal);
    this.#missing = new Set(ids);
    this.#awaitsCopy = mayHaveCopy;
    const after = (ms: number, then: () => void) =>
      env.timers.sleep(ms, this.#scope.signal).then(then, () => this.end());
    this.#endIfComplete();
    if (mayHaveCopy) {
      void after(COPY_WAIT_MS, () => {
        this.#awaitsCopy = false;
        this.#endIfComplete();
      });
    }
    if (ids.length === 0) return;
    log.write('info', 'asking the secondaries whether another cluster was promoted', {
      secondaries: ids.join(','),
    });
    void after(STARTUP_CHECK_MS_MAX, () => {
      log.write('warn', 'some secondaries did not answer; continuing as primary', {
        secondaries: [...this.#missing].join(','),
      });
      this.end();
    });
  }

  answered(id: string): void {
    if (this.#missing.delete(id)) this.#endIfComplete();
  }

  end(): void {
    this.#done.resolve();
    void this.#scope.end();
  }

  #endIfComplete(): void {
    if (this.#missing.size === 0 && !this.#awaitsCopy) this.end();
  }
}
