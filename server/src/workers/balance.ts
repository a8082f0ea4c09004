/**
 * Decides which thread serves a client connection: the main thread or a request worker. The load of a thread is the number of its
 * connections that are in use. In a `Plan`, `onDemand` means that workers run only under load, and `mainServes` that the main
 * thread keeps a share of the connections.
 */
import type { Plan } from './plan.ts';

export type PerThread = { readonly main: number; readonly workers: readonly number[] };

export type Loads = PerThread & {
  /** The fraction of the recent requests that committed something, from 0 to 1. */
  readonly writeShare?: number;
  /**
   * The average number of rows that a worker had to fetch from the main thread for one recent request, because its own cache
   * lacked them.
   */
  readonly fetches?: number;
};

/** With fewer connections, the messages between threads cost more than another core gains. */
export const CONNECTIONS_PER_THREAD_MIN = 4;
/** At or above this share of writes, a worker would get too few connections to justify the messages between threads. */
const WRITE_SHARE_MAX = 0.75;
/**
 * The weight that a worker gains when each request needs at least one fetch (see `Loads.fetches`). Both threads are then about
 * equally busy.
 */
const FETCH_WEIGHT = 6;
/** At or above this share of writes, fetches add no weight. */
const FETCH_WRITE_SHARE_MAX = 0.1;

/** Chooses the worker for a new connection, by index. Undefined keeps it on the main thread. */
export function chooseWorker(plan: Plan, loads: Loads): number | undefined {
  const { main, workers } = loads;
  if (workers.length === 0) return undefined;
  if (plan.onDemand && main + sum(workers) < CONNECTIONS_PER_THREAD_MIN) return undefined;
  const least = Math.min(...workers);
  const weights = weightsOf(plan, loads);
  return (main + 1) * weights.worker <= (least + 1) * weights.main ? undefined : workers.indexOf(least);
}

/** How many connections each thread should close, so that their clients reconnect and `chooseWorker` evens out the load. */
export function movesOf(plan: Plan, loads: Loads): PerThread {
  const { main, workers } = loads;
  const total = main + sum(workers);
  if (workers.length === 0 || (plan.onDemand && total < 2 * CONNECTIONS_PER_THREAD_MIN)) {
    return { main: 0, workers: workers.map(() => 0) };
  }
  const weights = weightsOf(plan, loads);
  const unit = total / (workers.length * weights.worker + weights.main);
  // Tolerate a load of 25% above the fair share. A move costs a TLS handshake, and the loads of a pool of clients vary from one
  // moment to the next.
  const excess = (load: number, weight: number): number => {
    const fair = Math.ceil(weight * unit);
    return fair === 0 || load > 1.25 * fair + 1 ? load - fair : 0;
  };
  return { main: excess(main, weights.main), workers: workers.map((load) => excess(load, weights.worker)) };
}

/** How many workers are worth running for this many connections in use, and the cores that other processes leave free. */
export function workersFor(plan: Plan, loads: Loads, freeCores: number = Number.POSITIVE_INFINITY): number {
  const connections = (loads.main + sum(loads.workers)) * Math.min(1, weightsOf(plan, loads).worker);
  const threads = Math.min(freeCores, Math.floor(connections / CONNECTIONS_PER_THREAD_MIN));
  // Through a worker, a write costs more than a second core gains.
  const threadsMin = (loads.writeShare ?? 0) >= WRITE_SHARE_MAX ? 3 : 2;
  return threads < threadsMin ? 0 : Math.min(plan.workersMax, plan.mainServes ? threads - 1 : threads);
}

/**
 * The proportion of the main thread's connections to those of one worker. A write costs a third more CPU through a worker. On two
 * cores that is more than the worker gains, so it gives its connections up as the share of writes grows. A read that misses the
 * worker's cache is work for the main thread too, and waits behind its requests, so the worker then takes most connections.
 */
function weightsOf(
  { mainServes }: Plan,
  { writeShare = 0, fetches = 0 }: Loads,
): { main: number; worker: number } {
  if (!mainServes) return { main: 0, worker: 1 };
  const gain = FETCH_WEIGHT * Math.min(1, fetches) * Math.max(0, 1 - writeShare / FETCH_WRITE_SHARE_MAX);
  return { main: 1, worker: writeShare >= WRITE_SHARE_MAX ? 0 : (1 - writeShare) ** 2 + gain };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
