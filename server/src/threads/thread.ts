/**
 * Functions that run on another thread. The thread starts with the first call, and again after it has ended. It keeps the process
 * alive only while a call is in progress.
 */
import type { Worker } from 'node:worker_threads';
import { messageOf } from '@holdfast/api/values';
import { DatabaseFailure } from '@holdfast/core/base/databases';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { startWorker, type ThreadName } from './programs.ts';
import type { Call, Operations, Reply } from './serve.ts';

export type ThreadLimits = { readonly callsMax: number; readonly idleMsMax: number };

export class Thread<Served extends Operations> {
  readonly #name: ThreadName;
  readonly #limits: ThreadLimits;
  readonly #calls = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #worker: Worker | undefined;
  #idle: NodeJS.Timeout | undefined;

  constructor(name: ThreadName, limits: ThreadLimits) {
    this.#name = name;
    this.#limits = limits;
  }

  /** Calls a function on the thread. Throws Refusal 503 if too many calls are in progress, and Fault if the thread failed. */
  async call<Name extends keyof Served & string>(
    name: Name,
    ...input: Parameters<Served[Name]>
  ): Promise<Awaited<ReturnType<Served[Name]>>> {
    if (this.#calls.size >= this.#limits.callsMax)
      throw new Refusal(503, `too many requests are waiting for the thread of ${this.#name}; try again`);
    const id = ++this.#lastId;
    this.#worker ??= this.#start();
    this.#worker.postMessage({ id, name, input } satisfies Call);
    this.#worker.ref();
    clearTimeout(this.#idle);
    const reply = Promise.withResolvers<unknown>();
    this.#calls.set(id, reply);
    // The thread has run the function of this name.
    return (await reply.promise) as Awaited<ReturnType<Served[Name]>>;
  }

  #start(): Worker {
    const worker = startWorker(this.#name);
    worker.on('message', (reply: Reply) => this.#settle(worker, reply));
    worker.on('error', (error) => this.#end(worker, messageOf(error)));
    worker.on('exit', (code) => this.#end(worker, `exit code ${code}`));
    return worker;
  }

  #settle(worker: Worker, { id, value, failure }: Reply): void {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    if (failure === undefined) call?.resolve(value);
    else
      call?.reject(
        failure.kind ? new DatabaseFailure(failure.kind, failure.message) : new Error(failure.message),
      );
    if (this.#calls.size > 0) return;
    worker.unref();
    this.#idle = setTimeout(() => this.#end(worker, 'idle'), this.#limits.idleMsMax).unref();
  }

  #end(worker: Worker, cause: string): void {
    if (worker !== this.#worker) return;
    this.#worker = undefined;
    void worker.terminate();
    for (const call of this.#calls.values())
      call.reject(new Fault(`the thread of ${this.#name} exited: ${cause}`));
    this.#calls.clear();
  }
}
