/**
 * Tracks whether this node can reach the shared database, or a quorum of its Raft cluster. An outage would block every read for a long time, so the lease
 * row is probed continuously and clients get an error at once.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '../../base/env.ts';
import { LEASE_MS, LEASE_TRY_MS_MAX, STORAGE_CHECK_MS } from '../../base/limits.ts';
import { PendingCalls } from '../../base/pending-calls.ts';
import { orAborted } from '../../base/scope.ts';
import { DatabaseUnreachable } from '../../model/ha/state.ts';
import type { Leaser } from '../lease/lease.ts';
import type { Consensus } from './consensus.ts';

export const DATABASE_UNREACHABLE = 'this cluster cannot reach its database; try again later';

/** The error message for a node without a quorum. It begins with Vault's text for this state, which clients match. */
export const NO_QUORUM =
  'local node not active but active cluster node not found: this node cannot reach a quorum of its Raft cluster';

/** The messages for clients and the log during an outage, by kind of storage. */
const TEXTS = {
  database: {
    code: 'unreachable',
    refusal: DATABASE_UNREACHABLE,
    lost: 'this node cannot reach its database; retrying',
    restored: 'the database connection is restored',
  },
  raft: {
    code: 'no-quorum',
    refusal: NO_QUORUM,
    lost: 'this node cannot reach a quorum of its Raft cluster; retrying',
    restored: 'the quorum of the Raft cluster is restored',
  },
} as const;

export class DatabaseMonitor {
  readonly #env: Env;
  readonly #log: Env['log'];
  readonly #sendProbe: () => Promise<unknown>;
  readonly #texts: (typeof TEXTS)[keyof typeof TEXTS];
  readonly #multiplier: number;
  #probing: Promise<void> | undefined;
  /** When the database last responded, on the monotonic clock. */
  #answered: number;
  /** Why the last probe failed. */
  #problem: string | undefined;
  #loggedOutage = false;
  readonly #waiting = new PendingCalls();

  constructor(env: Env, leaser: Pick<Leaser, 'holder'>, consensus?: Consensus) {
    this.#texts = consensus === undefined ? TEXTS.database : TEXTS.raft;
    this.#env = env;
    this.#multiplier = consensus?.multiplier ?? 1;
    this.#sendProbe = () => consensus?.confirmQuorum() ?? leaser.holder();
    this.#log = env.log.named('core');
    this.#answered = env.clock.monotonic();
  }

  /** The error message for clients during an outage. */
  get problem(): string {
    return this.#texts.refusal;
  }

  /** The machine-readable code of that error. */
  get code(): string {
    return this.#texts.code;
  }

  /** Whether the outage has outlasted any lease. */
  isUnreachable(): boolean {
    return (
      this.#problem !== undefined &&
      this.#env.clock.monotonic() - this.#answered >= LEASE_MS * this.#multiplier
    );
  }

  /** Whether the last probe failed, however short the outage is. */
  isFailing(): boolean {
    return this.#problem !== undefined;
  }

  /** The result of `work`, or DatabaseUnreachable if an outage is detected first. The work itself continues. */
  orUnreachable<T>(work: Promise<T>): Promise<T> {
    if (this.isUnreachable())
      return Promise.race([work, Promise.reject(new DatabaseUnreachable(this.problem))]);
    return new Promise<T>((resolve, reject) => {
      const id = this.#waiting.add({ resolve, reject });
      work.then(
        (result) => this.#waiting.take(id)?.resolve(result),
        (failure: unknown) => this.#waiting.take(id)?.reject(failure),
      );
    });
  }

  /** `isUnreachable` after one more short probe, so that no request is refused once the database is back. */
  async isStillUnreachable(): Promise<boolean> {
    if (this.isUnreachable()) await Promise.race([this.#probe(), this.#env.timers.sleep(LEASE_TRY_MS_MAX)]);
    return this.isUnreachable();
  }

  async watch(signal: Signal): Promise<void> {
    for (;;) {
      await orAborted(this.#probe(), signal);
      await this.#env.timers.sleep(STORAGE_CHECK_MS, signal);
    }
  }

  /** Notes that some query succeeded. */
  answered(): void {
    this.#answered = this.#env.clock.monotonic();
    this.#problem = undefined;
    this.#publish();
  }

  /** Concurrent callers share one probe. */
  #probe(): Promise<void> {
    this.#probing ??= this.#sendProbe()
      .then(
        () => this.answered(),
        (error: unknown) => {
          this.#problem = messageOf(error);
          this.#publish();
        },
      )
      .finally(() => {
        this.#probing = undefined;
      });
    return this.#probing;
  }

  #publish(): void {
    const outage = this.isUnreachable();
    if (outage) this.#waiting.rejectAll(() => new DatabaseUnreachable(this.problem));
    if (outage === this.#loggedOutage) return;
    this.#loggedOutage = outage;
    if (outage) {
      const reason = this.#problem ?? '';
      this.#log.write('warn', this.#texts.lost, { reason });
    } else this.#log.write('info', this.#texts.restored);
  }
}
