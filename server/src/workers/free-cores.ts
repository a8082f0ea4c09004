/** How much of the host's CPU time other processes leave to this one. */
import { cpus } from 'node:os';

/** Times are in ms, and only grow. */
export type CpuTimes = {
  readonly cores: number;
  readonly now: number;
  readonly ofHost: number;
  readonly ofProcess: number;
};

/** Work at a low priority gives way, and interrupts are mostly for this server's own traffic, so neither counts. */
export function cpuTimes(): CpuTimes {
  const all = cpus();
  const { user, system } = process.cpuUsage();
  return {
    // A host that hides its cores tells of no other process either.
    cores: all.length || Number.POSITIVE_INFINITY,
    now: performance.now(),
    ofHost: all.reduce((sum, { times }) => sum + times.user + times.sys, 0),
    ofProcess: (user + system) / 1000,
  };
}

/** With less, a second thread serves no more requests than one: each request costs it a third more, and its cache is cold. */
const FREE_CORES_MIN = 1.9;

export function hasSecondCore(before: CpuTimes, after: CpuTimes): boolean {
  const ofOthers = after.ofHost - before.ofHost - (after.ofProcess - before.ofProcess);
  return after.cores - ofOthers / (after.now - before.now) >= FREE_CORES_MIN;
}
