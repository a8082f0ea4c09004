/**
 * Replaces this cluster's data with a converted Vault or OpenBao snapshot. These are the steps that a dry run skips: stop
 * serving, fill a staged ledger under a new root key, and swap it in. The marker (`pending`) is a stored entry that makes every
 * node report the restore and serve nothing. The source's key shares are adopted: they become those of this cluster.
 *
 * Invariant: until the one commit of the swap, only the progress marker and the outcome are written to the former data.
 */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../base/bytes.ts';
import { Mutex } from '../../base/mutex.ts';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import type { RestoreOrder } from '../../replication/dr/restore-notes.ts';
import { sealRowsFor } from '../../replication/skeleton/own-seal.ts';
import { KEY_BYTES } from '../../storage/barrier/keyring.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { type Entry, NoFreeSpace } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { AdoptedShares } from '../../storage/seal/adopted-shares.ts';
import type { Conversion } from '../run/conversion.ts';
import type { SourceSnapshot } from '../source/snapshot.ts';
import type { JobDeps } from './deps.ts';
import { type Job, Stopped, Uncertain } from './job.ts';
import { mustHaveNoOlderNode } from './older-nodes.ts';
import { putOutcome } from './outcome.ts';
import { sealEntriesFor } from './seal-entries.ts';
import type { SourceKeys } from './source-keys.ts';
import { TEXT } from './texts.ts';

type Received = {
  readonly replacesOriginal: boolean | undefined;
  readonly order: RestoreOrder | undefined;
  readonly snapshot: SourceSnapshot;
  readonly keys: SourceKeys;
  convert(): Promise<Conversion>;
  /** Wipes the keys, and frees the scratch storage. */
  discard(): Promise<void>;
};

/** The rest of the progress is the filling of the ledger. */
export const CONVERTED_PERCENT = 70;

/** The interval between two updates of the marker, from which standby nodes report the progress, ms. */
const PUBLISH_MS = 2000;

export class Replacement {
  readonly #deps: JobDeps;
  readonly #job: Job;
  readonly #rootKey: Bytes;
  readonly #publishing = new Mutex();
  /** The nonce of the adopted shares, if a quorum has submitted them. */
  #proved: string | undefined;
  /** Whether the commit of the swap may have happened. */
  #maySwap = false;

  constructor(deps: JobDeps, job: Job) {
    this.#deps = deps;
    this.#job = job;
    this.#rootKey = deps.core.env.entropy.bytes(KEY_BYTES);
  }

  async run(received: Received): Promise<void> {
    const { replication, seal } = this.#deps.core;
    try {
      const sealRows = await sealRowsFor(seal, this.#rootKey, this.#job.signal);
      await replication.restoreConverted({
        fill: (staged) => this.#fill(staged, received, sealRows).finally(received.discard),
        replacesOriginal: received.replacesOriginal,
        order: received.order,
        seal: (adopt) => this.#swap(adopt),
      });
    } catch (error) {
      if (this.#maySwap) {
        this.#deps.pending.forget();
        throw new Uncertain(messageOf(error));
      }
      await this.#serveAgain(error);
      throw error;
    } finally {
      wipe(this.#rootKey);
    }
  }

  async #fill(
    staged: Ledger,
    { snapshot, keys, convert }: Received,
    sealRows: readonly Entry[],
  ): Promise<void> {
    const job = this.#job;
    await job.collect(snapshot.seal, keys, {
      begin: () => this.#stopServing(),
      changed: () => this.#publish(),
    });
    await this.#withProgress(async () => {
      const conversion = await convert();
      if (job.report?.blockers.length !== 0) throw new Stopped(TEXT.blocked);
      await conversion.fill(staged, {
        rootKey: this.#rootKey,
        signal: job.signal,
        progress: (done) =>
          job.advance(CONVERTED_PERCENT + (99 - CONVERTED_PERCENT) * Math.min(1, done / snapshot.entries)),
        extra: async (tx) => {
          this.#putShares(tx, keys.shares());
          for (const { key, value } of sealRows) tx.put(key, value);
          putOutcome(tx, job.completion());
        },
      });
    });
  }

  #putShares(tx: Tx, shares: AdoptedShares): void {
    const { core, seals } = this.#deps;
    const { nonce, entries } = sealEntriesFor(core, seals, shares, this.#rootKey);
    for (const { key, value } of entries) tx.put(key, value);
    if ('quorum' in shares) this.#proved = nonce;
  }

  async #swap(adopt: () => Promise<void>): Promise<void> {
    const { core, pending } = this.#deps;
    mustHaveNoOlderNode(this.#deps.otherNodes());
    this.#job.install();
    await this.#publish();
    await core.seal.replaceData({ rootKey: this.#rootKey, proved: this.#proved }, async () => {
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
    await changeRole('restoring a Vault or OpenBao snapshot', () => this.#publish());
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

  async #withProgress(work: () => Promise<void>): Promise<void> {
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
    await work().finally(() => scope.end());
  }

  #publish(): Promise<void> {
    return this.#publishing.run(() => this.#deps.pending.publish(this.#job.marker()));
  }
}
