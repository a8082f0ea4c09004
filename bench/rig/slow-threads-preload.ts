/**
 * Node.js loads this into every JavaScript thread of a server. While the file `on` exists, the thread gets a fraction of a core:
 * it sleeps in proportion to its own CPU time, so that two cores are enough for nine threads. It then leaves a file of its own.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';

/** A busy thread finds the timer due in every turn of its event loop. A shorter one would keep an idle thread busy. */
const POLL_MS = 5;

const { folder, slowdown }: { folder: string; slowdown: number } = JSON.parse(
  process.env['BENCH_SLOW_THREADS'] ?? '',
);
const neverChanged = new Int32Array(new SharedArrayBuffer(4));

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let paidMs = cpuMs();
let owedMs = 0;
let hasSlept = false;

setInterval(() => {
  const spentMs = cpuMs() - paidMs;
  paidMs += spentMs;
  if (!existsSync(join(folder, 'on'))) return;
  if (!hasSlept) writeFileSync(join(folder, `thread-${threadId}`), '');
  hasSlept = true;
  owedMs += spentMs * (slowdown - 1);
  const begun = performance.now();
  if (owedMs > 0) Atomics.wait(neverChanged, 0, 0, owedMs);
  owedMs -= performance.now() - begun;
}, POLL_MS).unref();
