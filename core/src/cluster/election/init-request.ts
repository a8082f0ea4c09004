/** A sys/init that waits for the leader lease, because a sealed node cannot write without it. */
import type { Refusal } from '../../base/refusal.ts';
import { NotActive } from '../../base/refusal.ts';

export interface InitRequest {
  /**
   * Runs `takeLedger`, which makes this node the writer of the storage, and then the init. Never rejects: the outcome goes to the
   * client.
   */
  run(takeLedger: () => Promise<unknown>): Promise<void>;
  /** Responds to the client. Called after the node has stepped down, so that the unseal that follows finds the new vault. */
  answer(): void;
  refuse(refusal: Refusal): void;
}

export class PendingInit<T> implements InitRequest {
  readonly #work: () => Promise<T>;
  readonly #result = Promise.withResolvers<T>();
  #outcome: Promise<T> | undefined;

  constructor(work: () => Promise<T>) {
    this.#work = work;
  }

  get result(): Promise<T> {
    return this.#result.promise;
  }

  async run(takeLedger: () => Promise<unknown>): Promise<void> {
    this.#outcome = takeLedger().then(this.#work);
    await this.#outcome.catch(() => undefined);
  }

  answer(): void {
    if (this.#outcome === undefined) this.refuse(new NotActive());
    else this.#result.resolve(this.#outcome);
  }

  refuse(refusal: Refusal): void {
    this.#result.reject(refusal);
  }
}
