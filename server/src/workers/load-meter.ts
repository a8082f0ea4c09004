/** How busy the calling thread was between two readings. */
import type { ConnectionPool } from '../http/connection-pool.ts';

/** Between two readings, ms. */
export const TICK_MS = 500;

export class LoadMeter {
  readonly #pool: ConnectionPool;
  #last = performance.eventLoopUtilization();

  constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  read(): { readonly active: number; readonly utilization: number } {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, this.#last);
    this.#last = now;
    return { active: this.#pool.activeWithin(TICK_MS), utilization };
  }
}
