/** A node without `ha_enabled` expects to be the only user of its database, and refuses requests while it is not. */
import type { Clock, Log } from '../../base/env.ts';
import { LEASE_MS } from '../../base/limits.ts';
import { Refusal } from '../../base/refusal.ts';

const OTHER_NODE =
  'another node uses this database: set ha_enabled in both to make them one cluster, or stop one of them';

export class ExclusiveUse {
  readonly #clock: Clock;
  readonly #log: Log;
  #holder: { readonly id: string; readonly since: number } | undefined;
  #logged = false;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Records which other node holds the leader lease. Logs one warning when that node has held it for longer than a lease period. */
  noteHolder(id: string | undefined): void {
    if (id === undefined) this.#logged = false;
    if (id !== this.#holder?.id)
      this.#holder = id === undefined ? id : { id, since: this.#clock.monotonic() };
    if (this.#logged || !this.#isShared()) return;
    this.#logged = true;
    this.#log.write('warn', OTHER_NODE);
  }

  refuseIfShared(): void {
    if (this.#isShared()) throw new Refusal(503, OTHER_NODE);
  }

  /**
   * Whether another live node uses the database. A dead node, such as this node's previous process, holds the lease for one lease
   * period at most.
   */
  #isShared(): boolean {
    return this.#holder !== undefined && this.#clock.monotonic() - this.#holder.since > LEASE_MS;
  }
}
