/** Which thread should serve a connection. The load of a thread is the number of its connections that are in use. */
import type { Plan } from './plan.ts';

export type PerThread = { readonly main: number; readonly workers: readonly number[] };

/** `writeShare` is the part of the recent requests that committed something, from 0 to 1. */
export type Loads = PerThread & { readonly writeShare?: number };

/** With fewer connections, the messages between threads cost more than another core gains. */
export const CONNECTIONS_PER_THREAD_MIN = 4;

/** The index of the worker for a new connection; undefined keeps it on the main thread. */
export function placeOf(plan: Plan, loads: Loads): number | undefined {
  const { main, workers } = loads;
  if (workers.length === 0) return undefined;
  if (plan.onDemand && main + sum(workers) < CONNECTIONS_PER_THREAD_MIN) return undefined;
  const least = Math.min(...workers);
  return main + 1 <= mainWeight(plan, loads) * (least + 1) ? undefined : workers.indexOf(least);
}

/** How many connections each thread should close, so that their clients connect again and `placeOf` evens the load. */
export function movesOf(plan: Plan, loads: Loads): PerThread {
  const { main, workers } = loads;
  const total = main + sum(workers);
  if (workers.length === 0 || (plan.onDemand && total < 2 * CONNECTIONS_PER_THREAD_MIN)) {
    return { main: 0, workers: workers.map(() => 0) };
  }
  const weight = mainWeight(plan, loads);
  const ofWorker = total / (workers.length + weight);
  // A move costs a TLS handshake, and the loads of a pool of clients vary from one moment to the next.
  const excess = (load: number, fair: number): number => (load > 1.25 * fair + 1 ? load - fair : 0);
  return {
    main: plan.mainServes ? excess(main, Math.ceil(weight * ofWorker)) : main,
    workers: workers.map((load) => excess(load, Math.ceil(ofWorker))),
  };
}

/** How many workers are worth running for this many connections in use. */
export function workersFor(plan: Plan, { main, workers }: Loads): number {
  const threads = Math.floor((main + sum(workers)) / CONNECTIONS_PER_THREAD_MIN);
  return threads < 2 ? 0 : Math.min(plan.workersMax, plan.mainServes ? threads - 1 : threads);
}

/** The connections of the main thread for each one of a worker. It also commits every write, so under write load it takes none. */
function mainWeight({ mainServes }: Plan, { writeShare = 0 }: Loads): number {
  return mainServes ? (1 - writeShare) ** 2 : 0;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
