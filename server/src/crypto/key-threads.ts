/**
 * Worker threads for slow key operations: generating an RSA-4096 key takes seconds, and signing with it milliseconds. They are
 * dedicated threads, because libuv's few threads serve the disk. They start on demand, exit when idle, and do not keep the
 * process alive.
 *
 * Signatures wait in the same queue, but borrow the libuv threads that are reserved for bcrypt and currently unused. That costs
 * no memory, and less time than two messages.
 *
 * A thread gets its program as source text and needs no file. It runs the same from sources and from the built program, even
 * after an upgrade has replaced the files of a running server. Only signatures over a digest load a package, koffi.
 */

import { KeyObject } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { CipherTask } from '@holdfast/core/base/ciphers';
import type { Requester } from '@holdfast/core/base/crypto';
import { RoundRobinQueue } from '@holdfast/core/base/fair-queue';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { NESTED_FRACTION, OverShare, type Owner, type Release, Shares } from '@holdfast/core/base/shares';
import { heapLimitsOf } from '../threads/heap-limits.ts';
import { type CipherOperations, cipherOperations } from './cipher-operations.ts';
import { digestSignatures } from './digest-signatures.ts';
import { type KeyOperations, keyOperations } from './key-operations.ts';
import { onPool } from './local-keys.ts';
import { nodeLibrary } from './node-library.ts';
import { spareThreads } from './password.ts';

/** At least two, so that a short job never waits for a key that is being generated. */
const THREADS_MAX: number = Math.min(4, Math.max(2, availableParallelism()));

/**
 * Queue limits: `all` for the whole queue, of which one tenant (the top-level namespace or mount that a job belongs to) gets
 * half, and `own` for one caller or one key.
 */
type Limits = { readonly all: Shares; readonly own: number };

/** Limits for short jobs. At 5 ms per RSA-4096 signature, the last job waits a few seconds. */
const SHORT: Limits = { all: new Shares(4096), own: 512 };
/**
 * Limits for RSA key generation. At one second per RSA-4096 key, the last job waits less than a request's 90 s. Terraform
 * requests ten at once.
 */
const GENERATIONS: Limits = { all: new Shares(56), own: 10 };
/**
 * Limits for generating RSA-2048 keys. One takes a tenth of the time of RSA-4096, and a rollout requests the certificates of all
 * its pods at once.
 */
const SMALL_GENERATIONS: Limits = { all: new Shares(512), own: 128 };

/** Bytes that waiting jobs may hold. */
const WAITING_BYTES_MAX: number = 160 * 1024 * 1024;
/** A thread without work ends after this time, ms: it holds some 20 MB. */
const IDLE_MS_MAX = 30_000;

const PROGRAM = `
'use strict';
const crypto = require('node:crypto');
const { parentPort } = require('node:worker_threads');
const operations = {
  ...(${keyOperations})(crypto, () => (${digestSignatures})((${nodeLibrary})(${JSON.stringify(import.meta.url)}))),
  ...(${cipherOperations})(crypto),
};
parentPort.on('message', ({ name, input }) => {
  let answer;
  try {
    const value = operations[name](...input);
    // A small Buffer shares its memory with others, which would be copied as a whole.
    answer = { value: value instanceof Uint8Array ? new Uint8Array(value) : value };
  } catch (error) {
    answer = { error: String(error && error.message) };
  }
  parentPort.postMessage(answer);
});
`;

type Operations = KeyOperations & CipherOperations;

type Job = {
  readonly name: keyof Operations;
  readonly input: readonly unknown[];
  readonly release: Release;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
};

type Thread = { readonly worker: Worker; job: Job | undefined; idle: NodeJS.Timeout | undefined };

const threads = new Set<Thread>();
/** Jobs that run on libuv's threads. They count towards THREADS_MAX. */
let pooled = 0;
const short = new RoundRobinQueue<Job>();
const generations = new RoundRobinQueue<Job>();
const waitingBytes = new Shares(WAITING_BYTES_MAX, NESTED_FRACTION);

/**
 * Runs one operation on a thread. `owner` is the path of the tenant, and `requester` identifies the caller within it; the queues
 * are fair among both. Throws Refusal 429 if too many jobs of the caller or with this key are waiting, 503 if its tenant has used
 * its share, and Fault if the thread failed.
 */
export function onThread<Name extends keyof Operations>(
  name: Name,
  input: Parameters<Operations[Name]>,
  requester?: Requester,
  owner: Owner = [],
): Promise<ReturnType<Operations[Name]>> {
  const [queue, limits] = isLong(name, input)
    ? [generations, input[0] === 'rsa-2048' ? SMALL_GENERATIONS : GENERATIONS]
    : [short, SHORT];
  const copies = input.map(copied);
  const bytes = copies.reduce<number>((sum, part) => sum + bytesOf(part), 0);
  const queuePath = [...owner, requester?.queueKey ?? keyOf(input)];
  if (queue.lengthOf(queuePath) >= limits.own) {
    const whose = name === 'generate' ? 'new keys of this mount' : 'operations with this key';
    return Promise.reject(new OverShare('key_threads', 429, `too many ${whose} are waiting; try again`));
  }
  const releaseBytes = limits.all.available(queuePath) > 0 && waitingBytes.take(queuePath, bytes);
  if (!releaseBytes) {
    return Promise.reject(
      new OverShare('key_threads', 503, 'too many operations with keys are waiting; try again'),
    );
  }
  const releasePlace = limits.all.add(queuePath);
  const release = () => {
    releasePlace();
    releaseBytes();
  };
  return new Promise((resolve, reject) => {
    const job: Job = {
      name,
      input: copies,
      release,
      resolve: resolve as (value: unknown) => void,
      reject,
    };
    queue.add(queuePath, job, requester?.signal, () => {
      release();
      reject(new Refusal(503, 'the request was cancelled'));
    });
    assign();
  });
}

/**
 * Returns the queue key for an operation's arguments: the last bytes of its cryptographic key, which are unique to it. Jobs are
 * queued fairly among keys.
 */
export function keyOf([first]: readonly unknown[]): string {
  const key = Array.isArray(first) ? (first[0] as CipherTask | undefined)?.key : first;
  return key instanceof Uint8Array ? Buffer.from(key.subarray(-16)).toString('latin1') : '';
}

/** Copies a view of a larger buffer, such as a request's body. Otherwise the whole buffer would be sent to the thread. */
export function copied(part: unknown): unknown {
  if (part instanceof Uint8Array) return part.length === part.buffer.byteLength ? part : new Uint8Array(part);
  if (Array.isArray(part)) return part.map(copied);
  if (typeof part !== 'object' || part === null || part instanceof KeyObject) return part;
  return Object.fromEntries(Object.entries(part).map(([name, value]) => [name, copied(value)]));
}

function bytesOf(part: unknown): number {
  if (part instanceof Uint8Array) return part.length;
  return typeof part === 'object' && part !== null && !(part instanceof KeyObject)
    ? Object.values(part).reduce<number>((sum, value) => sum + bytesOf(value), 0)
    : 0;
}

/** Whether a job may take seconds: the search for the primes of an RSA key. */
function isLong(name: keyof Operations, input: readonly unknown[]): boolean {
  return name === 'generate' && String(input[0]).startsWith('rsa-');
}

/** Assigns waiting jobs to threads. One key generation can always run, and one thread always stays free for short jobs. */
function assign(): void {
  for (;;) {
    const running = [...threads].flatMap(({ job }) => job ?? []);
    if (running.length + pooled >= THREADS_MAX) return;
    const generating = running.filter(({ name, input }) => isLong(name, input)).length;
    const isTurn = generating === 0 || (short.length === 0 && generating < THREADS_MAX - 1);
    const queue = isTurn && generations.length > 0 ? generations : short;
    const job = queue.next();
    if (job === undefined) return;
    job.release();
    const thread = startsOnPool(job) ? undefined : threadFor(job);
    if (thread === undefined) continue;
    clearTimeout(thread.idle);
    thread.job = job;
    thread.worker.ref();
    thread.worker.postMessage({ name: job.name, input: job.input });
  }
}

function startsOnPool({ name, input, resolve, reject }: Job): boolean {
  const running = pooled < spareThreads() ? onPool(name, input) : undefined;
  if (running === undefined) return false;
  pooled += 1;
  running
    .finally(() => {
      pooled -= 1;
      assign();
    })
    .then(resolve, reject);
  return true;
}

/** Finds or starts a thread for a job. Fails the job if no thread can be started. */
function threadFor({ reject }: Job): Thread | undefined {
  try {
    return [...threads].find(({ job }) => job === undefined) ?? start();
  } catch (error) {
    reject(new Fault('a crypto worker thread exited', error));
    return undefined;
  }
}

function start(): Thread {
  const worker = new Worker(PROGRAM, {
    eval: true,
    name: 'keys',
    env: {},
    argv: [],
    resourceLimits: heapLimitsOf('helper'),
  });
  const thread: Thread = { worker, job: undefined, idle: undefined };
  threads.add(thread);
  worker.on('message', ({ value, error }: { value?: unknown; error?: string }) => {
    const job = thread.job;
    markIdle(thread);
    if (error === undefined) job?.resolve(value);
    else job?.reject(new Error(error));
    assign();
  });
  worker.on('error', (error) => end(thread, error));
  worker.on('exit', () => end(thread, undefined));
  return thread;
}

function markIdle(thread: Thread): void {
  thread.job = undefined;
  thread.worker.unref();
  thread.idle = setTimeout(() => {
    threads.delete(thread);
    void thread.worker.terminate();
  }, IDLE_MS_MAX).unref();
}

/** Handles a thread's exit. Its current job fails, and waiting jobs go to the next thread. */
function end(thread: Thread, cause: unknown): void {
  if (!threads.delete(thread)) return;
  clearTimeout(thread.idle);
  thread.job?.reject(new Fault('a crypto worker thread exited', cause));
  assign();
}
