/** What a process uses with all its threads and children, as Linux counts it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { familyOf, procFile } from '../../tools/processes.ts';

/** The anonymous part leaves out mapped files, which the kernel reclaims under memory pressure. */
export type Memory = { readonly rssMb: number; readonly anonymousMb: number };

/** Linux reports CPU time to programs in 100 ticks per second on every machine. */
const TICK_MS = 10;
const WATCH_MS = 50;
const REST_MS = 150;

/** User and system time so far. */
export function cpuMs(pid: number): number {
  return familyOf(pid).reduce((sum, one) => sum + msIn(procFile(one, 'stat')), 0);
}

/** The times in `stat`: user and system, then those of children that have ended. */
function msIn(stat: string): number {
  const ticks = stat.split(') ')[1]?.split(' ').slice(11, 15) ?? [];
  return TICK_MS * ticks.reduce((sum, count) => sum + Number(count), 0);
}

/** Starts counting CPU time. The returned function gives the µs for each of `count` operations. */
export function watchCpu(...pids: readonly number[]): (count: number) => number {
  const spentMs = (): number => pids.reduce((sum, pid) => sum + cpuMs(pid), 0);
  const before = spentMs();
  return (count) => ((spentMs() - before) * 1000) / count;
}

/** Bytes that it has caused to be sent to a disk so far. */
export function writtenBytes(pid: number): number {
  return familyOf(pid).reduce(
    (sum, one) => sum + Number(/^write_bytes: (\d+)/m.exec(procFile(one, 'io'))?.[1] ?? 0),
    0,
  );
}

export function memoryOf(pid: number): Memory {
  const texts = familyOf(pid).map((one) => procFile(one, 'status'));
  const mb = (line: RegExp): number =>
    (texts.reduce((sum, text) => sum + Number(line.exec(text)?.[1] ?? 0), 0) * 1024) / 1e6;
  return { rssMb: mb(/^VmRSS:\s+(\d+)/m), anonymousMb: mb(/^RssAnon:\s+(\d+)/m) };
}

/** Samples memory until the returned function is called, which returns the peak. */
export function watchMemory(pid: number, everyMs: number = WATCH_MS): () => Memory {
  let most = memoryOf(pid);
  const look = (): Memory => {
    const { rssMb, anonymousMb } = memoryOf(pid);
    most = { rssMb: Math.max(most.rssMb, rssMb), anonymousMb: Math.max(most.anonymousMb, anonymousMb) };
    return most;
  };
  const timer = setInterval(look, everyMs).unref();
  return () => {
    clearInterval(timer);
    return look();
  };
}

/** Waits until work in the background, such as a merge of table files, has ended, or for `limitMs`. */
export async function untilIdle(pid: number, limitMs: number, quietMs: number = REST_MS): Promise<void> {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += quietMs) {
    const before = cpuMs(pid);
    await sleep(quietMs);
    if (cpuMs(pid) - before <= Math.max(TICK_MS, quietMs / 30)) return;
  }
}
