/**
 * Replaces this cluster's data with that of a snapshot whose keys it lacks: it stops serving, collects the key shares, and swaps
 * in the staged data. The marker (`pending`) is a stored entry that makes every node report the restore and serve nothing.
 *
 * Invariant: until the one commit of the swap, only the progress marker and the outcome are written to the former data.
 */

import { messageOf } from '@holdfast/api/values';
import { Mutex } from '../../base/mutex.ts';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import type { NewKeys } from '../../storage/seal/control.ts';
import type { JobDeps } from './deps.ts';
import { type Job, type KeyCollector, type ShareCounts, Uncertain } from './job.ts';
import { putOutcome } from './outcome.ts';

/** The interval between two updates of the marker, from which standby nodes report the progress, ms. */
const PUBLISH_MS = 2000;

export class Replacement {
  readonly #deps: JobDeps;
  readonly #job: Job;
  readonly #publishing = new Mutex();
  /** Whether the commit of the swap may have happened. */
  #maySwap = false;

  constructor(deps: JobDeps, job: Job) {
    this.#deps = deps;
    this.#job = job;
  }

  /** Runs `restore`, which calls the other methods. If it fails, the former data is served again. */
  async run<T>(restore: () => Promise<T>): Promise<T> {
    try {
      return await restore();
    } catch (error) {
      if (this.#maySwap) {
        this.#deps.pending.forget();
        throw new Uncertain(messageOf(error));
      }
      await this.#serveAgain(error);
      throw error;
    }
  }

  /** Stops serving, and resolves when `keys` has opened the snapshot. */
  collect(counts: ShareCounts, keys: KeyCollector): Promise<void> {
    return this.#job.collect(counts, keys, {
      begin: () => this.#stopServing(),
      changed: () => this.#publish(),
    });
  }

  async withProgress<T>(work: () => Promise<T>): Promise<T> {
    const { timers } = this.#deps.core.env;
    const scope = createScope();
    scope.run(
      async (signal) => {
        for (; ; await timers.sleep(PUBLISH_MS, signal)) await this.#publish();
      },
      (error) =>
        this.#job.log.write('warn', 'the other nodes no longer see the progress', {
          reason: messageOf(error),
        }),
    );
    return work().finally(() => scope.end());
  }

  async swap(keys: NewKeys, adopt: () => Promise<void>): Promise<void> {
    const { core, pending } = this.#deps;
    this.#job.install();
    await this.#publish();
    await core.seal.replaceData(keys, async () => {
      this.#maySwap = true;
      try {
        await adopt();
      } catch (error) {
        this.#maySwap = !(error instanceof Refusal);
        if (!this.#maySwap) await pending.end(this.#job.failureOf(error).notice);
        throw error;
      }
    });
  }

  async #stopServing(): Promise<void> {
    const { changeRole, pending } = this.#deps;
    await changeRole('restoring a snapshot', () => this.#publish());
    await pending.awaitOthers();
  }

  /** Returns the cluster to service. A node that is stopping leaves that to the next active node. */
  async #serveAgain(error: unknown): Promise<void> {
    const { core, changeRole, pending } = this.#deps;
    if (!pending.isPending() || this.#job.isAbandoned()) return;
    const { status, notice } = this.#job.failureOf(error);
    await changeRole('the restore has failed', () => pending.end(notice));
    try {
      await core.store.transact(async (tx) => putOutcome(tx, status));
    } catch (failure) {
      // The log has the report, and so has the job until this node stops.
      if (!(failure instanceof NoFreeSpace)) throw failure;
    }
  }

  #publish(): Promise<void> {
    return this.#publishing.run(() => this.#deps.pending.publish(this.#job.marker()));
  }
}
