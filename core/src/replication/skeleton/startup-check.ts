/**
 * The check that a primary runs before it serves, after a start or a process pause (R8). A secondary may have been promoted
 * meanwhile, so the primary acknowledges nothing until each one has reported its epochs, with a lineage proof.
 * Secondaries dial and do not listen, so the primary opens its port and waits for them. A secondary that is down costs only
 * the bounded wait: the primary cannot tell an outage from a network partition.
 */
import type { Env, Signal } from '../../base/env.ts';
import { ANNOUNCE_MS, STARTUP_CHECK_MS_MAX } from '../../base/limits.ts';
import { createScope, type Scope } from '../../base/scope.ts';

/**
 * How long to wait for a copy that was restored from a snapshot and may be serving. No secondary knows of it, but it calls
 * every ANNOUNCE_MS. Twice that, because connecting takes time too.
 */
const COPY_WAIT_MS: number = 2 * ANNOUNCE_MS;

export class StartupCheck {
  readonly #env: Env;
  readonly #signal: Signal;
  #round: Round | undefined;
  #pending: Promise<void> | undefined;

  /** Every wait ends when `signal` is aborted. */
  constructor(env: Env, signal: Signal) {
    this.#env = env;
    this.#signal = signal;
  }

  /** What requests wait for. Undefined when no check is running. */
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

  /** Waits for the secondaries `ids`, and for a copy if there may be one. It replaces a round that is running. */
  beginRound(ids: readonly string[], mayHaveCopy: boolean): Promise<void> {
    this.endRound();
    this.#round = new Round(this.#env, ids, mayHaveCopy, this.#signal);
    return this.#round.ended;
  }

  /** The secondary `id` has proved its lineage, and knows of no other primary. */
  answered(id: string): void {
    this.#round?.answered(id);
  }

  endRound(): void {
    this.#round?.end();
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
