/**
 * Structured concurrency. A scope owns the tasks that belong to one lifetime, such as a role, a link or a session. Ending it
 * aborts their signal and waits for all of them, so no task outlives its owner.
 */
import type { Signal, Timers } from './env.ts';
import { Fault } from './refusal.ts';

/** The abort reason of a scope that has ended. It is never reported as a failure. */
export class ScopeEnded extends Error {
  override readonly name = 'ScopeEnded';
}

/** Shared by all scopes: every frame of a link has a scope, and a stack trace costs more than the frame. */
const ENDED = new ScopeEnded('scope ended');

export interface Scope {
  readonly signal: Signal;
  /** Runs `task`; what it throws (besides the end of the scope) goes to `failed`. */
  run(task: (signal: Signal) => Promise<void>, failed: (error: unknown) => void): void;
  /** Aborts the signal and waits for every task. Idempotent. */
  end(): Promise<void>;
}

/** A fresh scope; it also ends (without waiting) when `parent` is aborted. */
export function createScope(parent?: Signal): Scope {
  const listeners = new Set<() => void>();
  const tasks = new Set<Promise<void>>();

  // No getters: V8 allocates those of a literal in its old generation, where they keep each scope until a full collection.
  const signal: Signal & { aborted: boolean; reason: unknown } = {
    aborted: false,
    reason: undefined,
    addEventListener: (_type, listener) => {
      listeners.add(listener);
    },
    removeEventListener: (_type, listener) => {
      listeners.delete(listener);
    },
  };
  const abort = () => {
    if (signal.aborted) return;
    signal.aborted = true;
    signal.reason = ENDED;
    parent?.removeEventListener('abort', abort);
    const waiting = [...listeners];
    listeners.clear();
    for (const listener of waiting) listener();
  };
  if (parent?.aborted) abort();
  else parent?.addEventListener('abort', abort, { once: true });

  return {
    signal,
    run(task, failed) {
      const done: Promise<void> = task(signal)
        .catch((error: unknown) => {
          if (!(error instanceof ScopeEnded)) failed(error);
        })
        .finally(() => tasks.delete(done));
      tasks.add(done);
    },
    async end() {
      abort();
      while (tasks.size > 0) await Promise.all(tasks);
    },
  };
}

/** The promise, or a rejection with the signal's reason when it is aborted first. */
export function orAborted<T>(promise: Promise<T>, signal: Signal): Promise<T> {
  if (signal.aborted) {
    promise.catch(() => undefined);
    return Promise.reject(signal.reason);
  }
  return new Promise<T>((resolve, reject) => {
    const abort = () => reject(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/** Returns the result of `work`, or throws a Fault with `message` after `ms`. The signal of `work` is aborted in either case. */
export async function withDeadline<T>(
  timers: Timers,
  ms: number,
  message: string,
  work: (signal: Signal) => Promise<T>,
): Promise<T> {
  const waiting = createScope();
  const late = timers.sleep(ms, waiting.signal).then(() => Promise.reject(new Fault(message)));
  try {
    return await Promise.race([work(waiting.signal), late]);
  } finally {
    void waiting.end();
  }
}

/** Like `Promise.all`, but it rejects only after every task has ended. */
export async function allEnded<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return await Promise.all(tasks);
}
