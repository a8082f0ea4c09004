/**
 * Measures how many CPU cores are not used by other processes, to decide whether another request worker would help. A tick is one
 * run of the caller's periodic load check.
 */
import { availableParallelism, cpus } from 'node:os';
import { readOrEmpty } from '../process/memory-limit.ts';

/** Cumulative times in ms. `ofCores` is the busy time of the cores that this process may use, and `ofProcess` is its own CPU time. */
export type CpuTimes = {
  readonly cores: number;
  readonly now: number;
  readonly ofCores: number;
  readonly ofProcess: number;
};

/**
 * The length of one measurement, in ticks. It doubles while more threads are wanted, so that a short lull in other processes
 * starts no worker.
 */
const TICKS_MIN = 4;
const TICKS_MAX = 64;
/** A core counts as free when other processes take less than this fraction of it. */
const TAKEN_FRACTION_MAX = 0.1;

export class FreeCores {
  readonly #read: () => CpuTimes;
  #measuring: { readonly since: CpuTimes; readonly ticks: number; left: number } | undefined;

  constructor(read: () => CpuTimes = cpuTimes) {
    this.#read = read;
  }

  /**
   * Call this on each tick in which more threads are wanted. Returns the number of free cores when a measurement ends, and
   * otherwise undefined.
   */
  tick(): number | undefined {
    const before = this.#measuring;
    if (before !== undefined && --before.left > 0) return undefined;
    const now = this.#read();
    const ticks = before === undefined ? TICKS_MIN : Math.min(TICKS_MAX, 2 * before.ticks);
    this.#measuring = { since: now, ticks, left: ticks };
    if (before === undefined) return undefined;
    const { since } = before;
    const ofOthers = now.ofCores - since.ofCores - (now.ofProcess - since.ofProcess);
    return Math.floor(now.cores - Math.max(0, ofOthers) / (now.now - since.now) + TAKEN_FRACTION_MAX);
  }

  /** Discards the current measurement. Call this when no more threads are wanted. */
  reset(): void {
    this.#measuring = undefined;
  }
}

/**
 * Reads the CPU times. Low-priority (nice) time is not counted, because that work yields. Neither are interrupts, which mostly
 * serve this server's own traffic.
 */
function cpuTimes(): CpuTimes {
  const cores = availableParallelism();
  const allowed = allowedIn(cpus(), readOrEmpty('/proc/self/status'));
  // Under a CPU quota, other processes do not consume this process's share, so they are not counted.
  const shared = allowed.length > cores ? [] : allowed;
  const { user, system } = process.cpuUsage();
  return {
    cores,
    now: performance.now(),
    ofCores: shared.reduce((sum, { times }) => sum + times.user + times.sys, 0),
    ofProcess: (user + system) / 1000,
  };
}

/** Those of `cores` that the CPU affinity in `status`, the text of /proc/self/status, allows. */
export function allowedIn<Core>(cores: readonly Core[], status: string): readonly Core[] {
  const list = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1];
  if (list === undefined) return cores;
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return cores.slice(first, last + 1);
  });
}
