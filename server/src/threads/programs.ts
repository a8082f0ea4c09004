/** The programs of threads: `NAME-main.ts` in the sources, and one file `NAME.thread` in the built program. */
import { openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';

export const THREAD_NAMES = ['libraries', 'databases'] as const;

export type ThreadName = (typeof THREAD_NAMES)[number];

/** The build defines it. */
declare const HOLDFAST_BUILD: unknown;

/** Reads from the beginning, since an earlier thread had the same descriptor. */
const LOADER = `
const { fstatSync, readSync } = require('node:fs');
const { descriptor, filename } = require('node:worker_threads').workerData;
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
