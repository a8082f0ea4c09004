/** Preloaded into the server. Reports how long the event loop of its main thread was blocked. */
import { existsSync, openSync, readSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

/** Event loop statistics since the previous query, in ms. */
export type LoopFigures = {
  /** Gaps between two samples, excluding the time in which other programs and threads had the processor. */
  readonly ownP99: number;
  readonly ownMax: number;
  /** The longest CPU time between two samples. It leaves out sleeps too, as for a lock whose holder waits for the processor. */
  readonly cpuMax: number;
  /** The garbage collections within that time. */
  readonly collections: readonly string[];
};

const SOCKET = process.env['HOLDFAST_BENCH_SOCKET'] ?? '';
const INTERVAL_MS = 1;
/** Time on the processor, and time of waiting for it, ns. */
const SCHEDULER = '/proc/thread-self/schedstat';

const scheduler = existsSync(SCHEDULER) ? openSync(SCHEDULER, 'r') : undefined;
const buffer = Buffer.alloc(128);

function waitedMs(): number {
  if (scheduler === undefined) return 0;
  const length = readSync(scheduler, buffer, 0, buffer.length, 0);
  return Number(buffer.toString('latin1', 0, length).split(' ')[1]) / 1e6;
}

/** A wait between the two readings would count as a stall. */
function moment() {
  for (;;) {
    const { user, system } = process.threadCpuUsage();
    const now = { ran: (user + system) / 1000, waited: waitedMs(), at: performance.now() };
    if (waitedMs() === now.waited) return now;
  }
}

let own: number[] = [];
let collections: { readonly at: number; readonly kind: string }[] = [];
let before = moment();
let longest = { ms: 0, from: before, to: before };

function sample(): void {
  const now = moment();
  own.push(Math.max(0, now.at - before.at - (now.waited - before.waited) - INTERVAL_MS));
  const ms = now.ran - before.ran;
  if (ms > longest.ms) longest = { ms, from: before, to: now };
  before = now;
}

function takeFigures(): LoopFigures {
  const { from, to } = longest;
  const sorted = Float64Array.from(own).sort();
  const figures = {
    ownP99: sorted[Math.floor(own.length * 0.99)] ?? 0,
    ownMax: sorted.at(-1) ?? 0,
    cpuMax: longest.ms,
    collections: collections.filter(({ at }) => from.at <= at && at < to.at).map(({ kind }) => kind),
  };
  own = [];
  collections = [];
  // The work above is no stall of the next case.
  before = moment();
  longest = { ms: 0, from: before, to: before };
  return figures;
}

// Threads inherit the flag that loads this file.
if (isMainThread) {
  setInterval(sample, INTERVAL_MS).unref();
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const isYoung = entry.toJSON().detail.kind === constants.NODE_PERFORMANCE_GC_MINOR;
      collections.push({ at: entry.startTime, kind: isYoung ? 'young' : 'full' });
    }
  }).observe({ type: 'gc' });
  rmSync(SOCKET, { force: true });
  createServer((socket) => socket.end(JSON.stringify(takeFigures())))
    .listen(SOCKET)
    .unref();
}
