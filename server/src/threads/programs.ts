/** The programs of threads and child processes: `NAME-main.ts` in the sources, and one file `NAME.thread` in the built program. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Transferable, Worker } from 'node:worker_threads';
import { tryCloseAllOnExec } from '../process/close-on-exec.ts';
import { HARDENING_FLAGS } from '../process/hardening.ts';
import { beforeLoadingCode } from '../process/memory-pressure.ts';
import { heapLimitsOf } from './heap-limits.ts';

export const THREAD_NAMES = ['libraries', 'databases', 'hsm', 'requests', 'sums'] as const;

export type ThreadName = (typeof THREAD_NAMES)[number];

/** Defined only in the built program. */
declare const HOLDFAST_BUILD: unknown;

/**
 * The script that runs a program from an open file descriptor. It reads from offset 0, because an earlier thread may have used
 * the same descriptor.
 */
const LOADER = `
const { fstatSync, readSync } = require('node:fs');
const { descriptor, code, filename } = require('node:worker_threads').workerData ?? JSON.parse(process.argv[1]);
const read = (file) => {
  const bytes = Buffer.allocUnsafe(fstatSync(file).size);
  readSync(file, bytes, 0, bytes.length, 0);
  return bytes;
};
const { Script } = require('node:vm');
const script = new Script(read(descriptor).toString('latin1'), { filename, cachedData: code && read(code) });
script.runInThisContext()({}, require('node:module').createRequire(filename), {}, filename);
`;

/** `code` is the descriptor of what V8 compiled when the program was built. */
type ProgramFile = {
  readonly descriptor: number;
  readonly code: number | undefined;
  readonly filename: string;
};

const files = new Map<ThreadName, ProgramFile>();

/** The file with a program's compiled code, which is valid for one Node.js release on one kind of machine. */
export function compiledFile(programFile: string): string {
  return `${programFile}.${process.version}-${process.platform}-${process.arch}.code`;
}

/** Opens the program files at startup, because an upgrade may replace them while the server runs. */
export function openThreadPrograms(): void {
  if (typeof HOLDFAST_BUILD === 'undefined') return;
  for (const name of THREAD_NAMES) {
    const filename = fileURLToPath(new URL(`${name}.thread`, import.meta.url));
    if (files.has(name)) continue;
    const code = existsSync(compiledFile(filename)) ? openSync(compiledFile(filename), 'r') : undefined;
    files.set(name, { descriptor: openSync(filename, 'r'), code, filename });
  }
}

/** Starts a worker thread, which finds `start` in its `workerData`. It has the V8 flags and the heap limit of the main thread. */
export function startWorker(name: ThreadName, start?: unknown, transferList: Transferable[] = []): Worker {
  openThreadPrograms();
  const file = files.get(name);
  beforeLoadingCode();
  const resourceLimits = heapLimitsOf(name === 'requests' ? name : 'helper');
  const options = { name, workerData: { ...file, start }, transferList, resourceLimits };
  return file === undefined
    ? new Worker(new URL(`${name}-main.ts`, import.meta.url), options)
    : new Worker(LOADER, { ...options, eval: true });
}

/**
 * Starts a child process, for code that may crash or hang. It communicates over the IPC channel, and its output goes to the
 * server's standard error.
 */
export function startProcess(name: ThreadName): ChildProcess {
  openThreadPrograms();
  const file = files.get(name);
  const stdio = ['ignore', 'ignore', 'inherit', 'ipc'] as const;
  const program =
    file === undefined
      ? [fileURLToPath(new URL(`${name}-main.ts`, import.meta.url))]
      : ['--eval', LOADER, JSON.stringify({ filename: file.filename, descriptor: stdio.length })];
  tryCloseAllOnExec();
  return spawn(process.execPath, [...HARDENING_FLAGS, '--disable-warning=ExperimentalWarning', ...program], {
    stdio: file === undefined ? [...stdio] : [...stdio, file.descriptor],
    serialization: 'advanced',
  });
}
