/** The programs of threads and child processes: `NAME-main.ts` in the sources, and one file `NAME.thread` in the built program. */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { HARDENING_FLAGS } from '../process/hardening.ts';

export const THREAD_NAMES = ['libraries', 'databases', 'hsm'] as const;

export type ThreadName = (typeof THREAD_NAMES)[number];

/** The build defines it. */
declare const HOLDFAST_BUILD: unknown;

/** Reads from the beginning, since an earlier thread had the same descriptor. */
const LOADER = `
const { fstatSync, readSync } = require('node:fs');
const { descriptor, filename } = require('node:worker_threads').workerData ?? JSON.parse(process.argv[1]);
const text = Buffer.allocUnsafe(fstatSync(descriptor).size);
readSync(descriptor, text, 0, text.length, 0);
const program = require('node:vm').runInThisContext(text.toString('latin1'), { filename });
program({}, require('node:module').createRequire(filename), {}, filename);
`;

const files = new Map<ThreadName, { readonly descriptor: number; readonly filename: string }>();

/** An upgrade replaces the files below a running server, so the server opens them at its start. */
export function openThreadPrograms(): void {
  if (typeof HOLDFAST_BUILD === 'undefined') return;
  for (const name of THREAD_NAMES) {
    const filename = fileURLToPath(new URL(`${name}.thread`, import.meta.url));
    if (!files.has(name)) files.set(name, { descriptor: openSync(filename, 'r'), filename });
  }
}

export function startWorker(name: ThreadName): Worker {
  openThreadPrograms();
  const workerData = files.get(name);
  return workerData === undefined
    ? new Worker(new URL(`${name}-main.ts`, import.meta.url), { name })
    : new Worker(LOADER, { eval: true, name, workerData });
}

/** For code that may crash or hang. It talks over the IPC channel, and what it prints goes to the server's standard error. */
export function startProcess(name: ThreadName): ChildProcess {
  openThreadPrograms();
  const file = files.get(name);
  const stdio = ['ignore', 'ignore', 'inherit', 'ipc'] as const;
  const program =
    file === undefined
      ? [fileURLToPath(new URL(`${name}-main.ts`, import.meta.url))]
      : ['--eval', LOADER, JSON.stringify({ ...file, descriptor: stdio.length })];
  return spawn(process.execPath, [...HARDENING_FLAGS, '--disable-warning=ExperimentalWarning', ...program], {
    stdio: file === undefined ? [...stdio] : [...stdio, file.descriptor],
    serialization: 'advanced',
  });
}
