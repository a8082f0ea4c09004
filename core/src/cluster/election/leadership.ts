/**
 * One period in which a node holds the leader lease.
 *
 * The fencing token in every commit is what rules out two writers. The lease makes failover fast, and keeps a node that was
 * paused or partitioned from answering with stale data.
 */
import { assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { LEASE_RENEW_MS } from '../../base/limits.ts';
import { NotActive } from '../../base/refusal.ts';
import type { Lease } from '../lease/lease.ts';

type Status =
  | 'held'
  /** The node gives the lease up once it has stopped writing. */
  | 'resigning'
  /** The storage failed. The node reopens it and keeps the lease, because it knows best which commits may be lost. */
  | 'restarting'
  /** Another node may hold the lease, so nothing that was read here may be returned to a client any more. */
  | 'lost';

export class Leadership {
  readonly lease: Lease;
  readonly #env: Pick<Env, 'clock' | 'timers' | 'entropy'>;
  readonly #ended = Promise.withResolvers<string>();
  readonly #finished = Promise.withResolvers<void>();
  #status: Status = 'held';
  #renewal: Promise<void> | undefined;
  #term: string | undefined;

  constructor(env: Pick<Env, 'clock' | 'timers' | 'entropy'>, lease: Lease) {
    this.#env = env;
    this.lease = lease;
  }

  get status(): Status {
    return this.#status;
  }

  /** The ID of this leadership term. It is random, because a counter would repeat after a database has lost commits. */
  get term(): string {
    this.#term ??= uuid(this.#env.entropy);
    return this.#term;
  }

  /** Resolves with the reason when the node has to stop serving. */
  get ended(): Promise<string> {
    return this.#ended.promise;
  }

  /** Resolves when the node has stepped down and reads the storage again. */
  get finished(): Promise<void> {
    return this.#finished.promise;
  }

  /** Ends the leadership. Only the first call has an effect. */
  end(how: 'resigning' | 'restarting', reason: string): void {
    if (this.#status !== 'held') return;
    this.#status = how;
    this.#ended.resolve(reason);
  }

  /** Reports that the node has stepped down, which resolves `finished`. */
  finish(): void {
    this.#finished.resolve();
  }

  /** Whether no other node can hold the lease now. */
  isCertain(): boolean {
    return this.#status !== 'lost' && this.#env.clock.monotonic() < this.lease.until();
  }

  /**
   * Returns undefined while no other node can hold the lease. Otherwise it renews the lease, and rejects with NotActive if that
   * is lost.
   */
  confirm(): Promise<void> | undefined {
    if (this.isCertain()) return undefined;
    if (this.#isLost()) return Promise.reject(new NotActive());
    return this.#renew().then(() => {
      if (this.#isLost()) throw new NotActive();
    });
  }

  /** Renews the lease until it is lost or `signal` is aborted. */
  async keepRenewing(signal: Signal, renewed: () => void): Promise<void> {
    while (!this.#isLost()) {
      await this.#env.timers.sleep(LEASE_RENEW_MS, signal);
      await this.#renew();
      if (!this.#isLost()) renewed();
    }
  }

  /** Releases the lease, and marks it as lost first: what was read here is older than what other nodes write from now on. */
  release(): Promise<void> {
    assert(this.#status !== 'held', 'the lease is released only after the leadership has ended');
    this.#status = 'lost';
    return this.lease.release();
  }

  #isLost(): boolean {
    return this.#status === 'lost';
  }

  /** Renews the lease, one attempt at a time. The lease is lost if it has expired when the attempt ends. */
  #renew(): Promise<void> {
    this.#renewal ??= this.lease
      .renew()
      .catch(() => false)
      .then(() => {
        if (this.#env.clock.monotonic() < this.lease.until()) return;
        this.#status = 'lost';
        this.#ended.resolve('the leader lease was lost');
      })
      .finally(() => {
        this.#renewal = undefined;
      });
    return this.#renewal;
  }
}
