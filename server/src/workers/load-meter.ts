/** How busy the calling thread was between two readings. */
import type { ConnectionPool } from '../http/connection-pool.ts';

/** The interval between two readings, in ms. */
export const TICK_MS = 500;

export type Load = {
  /** Connections that were in use. */
  readonly active: number;
  /** The number of requests that got a response. */
  readonly answered: number;
  /** The fraction of the time in which the thread was busy. */
  readonly utilization: number;
};

export class LoadMeter {
  readonly #pool: ConnectionPool;
  #last = performance.eventLoopUtilization();

  constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  read(): Load {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, this.#last);
    this.#last = now;
    return { active: this.#pool.activeWithin(TICK_MS), answered: this.#pool.takeAnswered(), utilization };
  }
}
