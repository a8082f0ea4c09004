/**
 * Work that a request worker needs done on the helper threads: slow key operations (`keys`) and calls of third-party libraries
 * (`libraries`). It goes through the main thread, so that the process has one set of these threads, and their queues keep their
 * limits. `owner` identifies the mount whose share of a queue the work uses.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { OverShare, type Owner, type Resource } from '@holdfast/core/base/shares';
import { copied, onThread } from '../crypto/key-threads.ts';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { librariesOf, librariesOn, type threadLibraries } from '../libraries/threaded.ts';

export type Offloaded =
  | { readonly kind: 'keys'; readonly call: Parameters<typeof onThread> }
  | {
      readonly kind: 'libraries';
      readonly name: keyof typeof threadLibraries;
      readonly input: unknown[];
      readonly owner: Owner;
    };

/**
 * The result of offloaded work. Errors are encoded as data, because they lose their class between threads. `over-share` means
 * that the owner has exceeded its share of a resource.
 */
export type Outcome =
  | { readonly kind: 'done'; readonly value: unknown }
  | { readonly kind: 'refusal'; readonly status: number; readonly errors: readonly string[] }
  | {
      readonly kind: 'over-share';
      readonly resource: Resource;
      readonly status: number;
      readonly message: string;
    }
  | { readonly kind: 'fault' | 'error'; readonly message: string };

/** Runs offloaded work on the main thread. Never rejects. */
export async function runOffloaded(work: Offloaded): Promise<Outcome> {
  try {
    const running: Promise<unknown> =
      work.kind === 'keys'
        ? onThread(...work.call)
        : Reflect.apply(librariesOf(work.owner)[work.name], undefined, work.input);
    return { kind: 'done', value: await running };
  } catch (error) {
    if (error instanceof OverShare)
      return { kind: 'over-share', resource: error.resource, status: error.status, message: error.message };
    if (error instanceof Refusal) return { kind: 'refusal', status: error.status, errors: error.errors };
    return { kind: error instanceof Fault ? 'fault' : 'error', message: messageOf(error) };
  }
}

/** The worker's side, which sends work to the main thread and awaits its outcome. */
export class Offloader {
  readonly #send: (id: number, work: Offloaded) => void;
  readonly #waiting = new Map<number, (outcome: Outcome) => void>();
  #lastId = 0;

  constructor(send: (id: number, work: Offloaded) => void) {
    this.#send = send;
  }

  /** Returns the parts of a worker's `Env` that offload their work on behalf of `owner`. */
  env(owner: Owner = []): Pick<Env, 'crypto' | 'libraries' | 'threadsOf'> {
    const libraries = librariesOn({
      call: (name, ...input) => this.#run({ kind: 'libraries', name, input, owner }),
    });
    const crypto = nodeCrypto(libraries, (name, input, asker) =>
      // A signal cannot be sent, so a cancelled request leaves its job in the queue.
      this.#run({
        kind: 'keys',
        call: [name, copied(input) as typeof input, asker && { queueKey: asker.queueKey }, owner],
      }),
    );
    return { crypto, libraries, threadsOf: (mount) => this.env(mount) };
  }

  /** Completes the call `id` with the outcome that the main thread has sent. */
  settle(id: number, outcome: Outcome): void {
    this.#waiting.get(id)?.(outcome);
    this.#waiting.delete(id);
  }

  async #run<Result>(work: Offloaded): Promise<Result> {
    const outcome = await new Promise<Outcome>((resolve) => {
      const id = ++this.#lastId;
      this.#send(id, work);
      this.#waiting.set(id, resolve);
    });
    // The main thread has run the function of this name.
    if (outcome.kind === 'done') return outcome.value as Result;
    if (outcome.kind === 'over-share') throw new OverShare(outcome.resource, outcome.status, outcome.message);
    if (outcome.kind === 'refusal') throw new Refusal(outcome.status, outcome.errors);
    throw outcome.kind === 'fault' ? new Fault(outcome.message) : new Error(outcome.message);
  }
}
