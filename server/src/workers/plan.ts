/** How many threads serve requests: `request_workers`, or what the machine allows. */

import { availableParallelism } from 'node:os';
import { descriptorLimit } from '../process/descriptors.ts';
import { memoryBytes } from '../process/memory-limit.ts';

export type Plan = {
  /** Threads besides the main one, at most; 0 is a server with one thread. */
  readonly workersMax: number;
  /** Whether the main thread keeps a share of the connections under load. */
  readonly mainServes: boolean;
  /** Whether workers start, and get connections, only under load. */
  readonly onDemand: boolean;
};

export type Machine = { readonly cores: number; readonly memoryBytes: number; readonly descriptors: number };

/** The default limit of threads. Beyond it, the single writer limits the gain. */
const DEFAULT_MAX = 8;
/** The memory that is budgeted for each worker, and for the main thread. A busy worker uses about half of it. */
const THREAD_BYTES: number = 256 * 1024 * 1024;
/** With a lower file descriptor limit, no workers start by default: client connections need the descriptors. */
const DESCRIPTORS_MIN = 1024;

export function planWorkers(setting: number | undefined, machine: Machine): Plan {
  const onDemand = setting === undefined;
  const threads = setting ?? defaultThreads(machine);
  // On two cores a third thread would only take turns with the other two.
  const mainServes = threads < 2 || (onDemand && threads === 2);
  return { workersMax: mainServes ? threads - 1 : threads, mainServes, onDemand };
}

function defaultThreads({ cores, memoryBytes, descriptors }: Machine): number {
  if (descriptors < DESCRIPTORS_MIN) return 1;
  return Math.max(1, Math.min(DEFAULT_MAX, cores, Math.floor(memoryBytes / THREAD_BYTES) - 1));
}

/** Describes this machine. The figures follow the CPU affinity, and the quota and memory limit of the cgroup. */
export function thisMachine(): Machine {
  return {
    cores: availableParallelism(),
    memoryBytes: memoryBytes(),
    descriptors: descriptorLimit(),
  };
}
