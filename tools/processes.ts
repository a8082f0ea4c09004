/** Processes as Linux shows them in /proc. On other systems, none has children or files. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

const TICK_MS = 10;

export function allProcesses(): readonly number[] {
  return readdirSync('/proc').map(Number).filter(Number.isInteger);
}

/** Empty if the process has ended. */
export function procFile(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

/** The CPU time of the process, and of the descendants that have ended and were waited for. */
export function cpuMsOf(pid: number): number {
  const stat = procFile(pid, 'stat');
  // utime, stime, cutime and cstime, counted from behind the program's name.
  const ticks = stat
    .slice(stat.lastIndexOf(') ') + 2)
    .split(' ')
    .slice(11, 15);
  return TICK_MS * ticks.reduce((sum, some) => sum + Number(some), 0);
}

/** Where its standard output and standard error lead, such as `socket:[4711]`. */
export function outputsOf(pid: number): readonly string[] {
  return [1, 2].flatMap((descriptor) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${descriptor}`);
    } catch {
      return [];
    }
  });
}

/** Returns the children of all its threads: a Go program starts them from any thread. */
export function childrenOf(pid: number): readonly number[] {
  return threadsOf(pid).flatMap((thread) =>
    procFile(pid, `task/${thread}/children`).split(' ').filter(Boolean).map(Number),
  );
}

/** The process and its descendants, parents first. */
export function familyOf(pid: number): readonly number[] {
  return [pid, ...childrenOf(pid).flatMap(familyOf)];
}

export function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has ended with its parent.
  }
}

function threadsOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}
