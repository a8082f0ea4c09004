/** Load on code that runs in the benchmark's own process. */
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { percentile } from '../results/figure.ts';
import type { Served } from './load.ts';

/** About what the write of a secret adds to the WAL. */
const APPEND_BYTES = 2000;

/** Runs `work` in `sides` concurrent loops for `seconds`. */
export async function repeat(sides: number, seconds: number, work: (n: number) => unknown): Promise<Served> {
  const timesMs: number[] = [];
  const cpu = process.cpuUsage();
  const begun = performance.now();
  let count = 0;
  const side = async (): Promise<void> => {
    for (let now = begun; now < begun + seconds * 1000; now = performance.now()) {
      await work(count++);
      timesMs.push(performance.now() - now);
    }
  };
  await Promise.all(Array.from({ length: sides }, side));
  const perSecond = (count * 1000) / (performance.now() - begun);
  const { user, system } = process.cpuUsage(cpu);
  return { count, perSecond, cpuUs: (user + system) / count, p99Ms: percentile(timesMs, 0.99) };
}

/** Measures the lower bound of a durable write: sequential appends, each followed by fdatasync. */
export function bareSyncs(folder: string, seconds: number): Promise<Served> {
  const file = openSync(join(folder, 'appended'), 'w');
  const block = Buffer.alloc(APPEND_BYTES, 1);
  return repeat(1, seconds, () => {
    writeSync(file, block);
    fdatasyncSync(file);
  }).finally(() => closeSync(file));
}
