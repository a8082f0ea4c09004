/** Describes the machine that figures were measured on, and divides its processors between server and load generator. */
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import { must } from '../../tools/need.ts';
import type { Cores } from '../measurement.ts';

export type Machine = {
  readonly processor: string;
  readonly cores: number;
  readonly memoryGb: number;
  readonly kernel: string;
  readonly fileSystem: string;
  readonly node: string;
  /** The one-minute load average. If it is far above the number of cores, other work has disturbed the figures. */
  readonly loadAverage: number;
};

export function machineOf(folder: string): Machine {
  return {
    processor: cpus()[0]?.model ?? process.arch,
    cores: availableParallelism(),
    memoryGb: Math.round(totalmem() / 1e9),
    kernel: release().replace(/^(\d+\.\d+).*/, '$1'),
    fileSystem: must('df', ['--output=fstype', folder]).split('\n')[1] ?? 'unknown',
    node: process.versions.node,
    loadAverage: loadavg()[0] ?? 0,
  };
}

export function machineText({ processor, cores, memoryGb, kernel, fileSystem, node }: Machine): string {
  return `${processor}, ${cores} cores, ${memoryGb} GB, Linux ${kernel}, ${fileSystem}, Node.js ${node}`;
}

export function twoCoresOf({ cores }: { readonly cores: Cores }): string {
  if (!cores.two.includes(',')) throw new Error('needs a machine with two cores');
  return cores.two;
}

/** Of the processors that this process may use, the server gets the first and the load the last. */
export function coresOf(): Cores {
  const [, list = '0'] = /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  const allowed = list.split(',').flatMap((span) => {
    const [from = 0, to = from] = span.split('-').map(Number);
    return Array.from({ length: to - from + 1 }, (_, index) => from + index);
  });
  return { server: String(allowed[0]), load: String(allowed.at(-1)), two: allowed.slice(0, 2).join(',') };
}
