/**
 * Lets a request worker of a standby node catch up with the active node before a read. The main thread performs the catch-up, and
 * the worker sees the changed keys in shared memory.
 *
 * Invariant: a read joins only a call that has not been sent yet, so its catch-up begins after the read has arrived.
 */

import { NotActive } from '../../base/refusal.ts';
import { mayBeKeyMaterial } from '../../replication/dr/keys/material.ts';
import type { ReadSource } from '../kernel/consistency/standby-read.ts';
import type { EdgeSettings } from '../serving/edge-settings.ts';
import type { WorkerCoreDeps } from './worker-core.ts';

type Deps = Pick<WorkerCoreDeps, 'env' | 'backends' | 'writer' | 'state' | 'isCurrent'>;

/** One catch-up call, shared by the reads (`cohort`) that are queued for the channel message with this number. */
type Call = { readonly message: number; readonly cohort: { reads: number }; readonly done: Promise<void> };

export class WorkerReadSource implements ReadSource {
  readonly #deps: Deps;
  readonly #edge: EdgeSettings;
  #last: Call | undefined;

  constructor(deps: Deps, edge: EdgeSettings) {
    this.#deps = deps;
    this.#edge = edge;
  }

  catchUp(): Promise<void> {
    const message = this.#deps.writer.nextMessage;
    if (this.#last?.message !== message) {
      const cohort = { reads: 0 };
      this.#last = { message, cohort, done: this.#catchUp(cohort) };
    }
    this.#last.cohort.reads += 1;
    return this.#last.done;
  }

  /**
   * Checks, before the response, that the DR secondaries have confirmed any key material among the keys in `read`, and that this
   * worker may still serve. Rejects otherwise.
   */
  async confirm(read: readonly string[]): Promise<void> {
    const { backends, writer } = this.#deps;
    const material = read.filter((key) => mayBeKeyMaterial(backends, key));
    if (material.length > 0) await writer.call('confirmRead', material);
    this.#assertServing();
  }

  async #catchUp(cohort: Call['cohort']): Promise<void> {
    await this.#deps.writer.call('catchUp', cohort);
    this.#assertServing();
    await this.#edge.current();
  }

  #assertServing(): void {
    const { env, state, isCurrent } = this.#deps;
    if (!isCurrent() || !state.isGranted(env.clock)) throw new NotActive();
  }
}
