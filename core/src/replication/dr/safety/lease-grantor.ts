/**
 * A secondary's side of the write lease. A grant is its promise to the primary not to serve before the lease has ended (R33). The
 * length of the lease is stored before the first grant is sent. After a restart the secondary assumes that it has just sent one.
 */
import type { Env, Signal } from '../../../base/env.ts';
import type { RoleStore } from '../role-store.ts';
import { CLOCK_RATE_MAX } from './settings.ts';

export class LeaseGrantor {
  readonly #env: Env;
  readonly #roles: RoleStore;
  /** Monotonic time until which this cluster must not serve. */
  #boundUntil = Number.NEGATIVE_INFINITY;

  constructor(env: Env, roles: RoleStore) {
    this.#env = env;
    this.#roles = roles;
  }

  /** Call it at a start: the previous process, or another node, may have just granted a lease. */
  started(): void {
    this.#bind(this.#stored());
  }

  /** Records a grant of `ttlMs`, and resolves when it may be sent. `ttlMs` is undefined for a primary that requests no lease. */
  async grant(ttlMs: number | undefined): Promise<void> {
    const stored = this.#stored();
    // A longer grant, perhaps to another primary, stays on disk until it has run out.
    const outlasts = (ttlMs ?? 0) < (stored ?? 0) && this.remainingMs() > (ttlMs ?? 0) * CLOCK_RATE_MAX;
    this.#bind(ttlMs);
    if (ttlMs !== stored && !outlasts) await this.#store(ttlMs);
  }

  /** Releases the grant, because the primary was demoted and no longer needs its lease. */
  async release(): Promise<void> {
    this.#boundUntil = Number.NEGATIVE_INFINITY;
    if (this.#stored() !== undefined) await this.#store(undefined);
  }

  /** How long a promotion would wait for the lease to end. Undefined on a cluster that grants no lease. */
  promotionWaitMs(): number | undefined {
    return this.#stored() === undefined ? undefined : this.remainingMs();
  }

  /** How much longer this cluster must not serve, because of the leases that it has granted. */
  remainingMs(): number {
    return Math.max(0, Math.ceil(this.#boundUntil - this.#env.clock.monotonic()));
  }

  /** Waits until the primary's lease has ended. The link must be closed, or it would be renewed. */
  async awaitExpiry(signal: Signal): Promise<void> {
    if (this.remainingMs() === 0) return;
    this.#env.log
      .named('replication')
      .write('info', "the promotion waits for the end of the primary's write lease", {
        wait_ms: this.remainingMs(),
      });
    await this.#env.timers.sleep(this.remainingMs(), signal);
  }

  #bind(ttlMs: number | undefined): void {
    if (ttlMs === undefined) return;
    this.#boundUntil = Math.max(this.#boundUntil, this.#env.clock.monotonic() + ttlMs * CLOCK_RATE_MAX);
  }

  #stored(): number | undefined {
    const row = this.#roles.row();
    return row.mode === 'secondary' ? row.grantsLeaseMs : undefined;
  }

  #store(grantsLeaseMs: number | undefined): Promise<void> {
    return this.#roles.amend('secondary', (row) => ({ ...row, grantsLeaseMs }));
  }
}
