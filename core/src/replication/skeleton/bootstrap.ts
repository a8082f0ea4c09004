/**
 * The role of a new secondary during its initial sync. Each attempt fetches the root key, copies the primary's data into a staged
 * (separate) ledger, and swaps that for the live one. DR and performance replication each define how they dial, copy and change
 * the role.
 *
 * Invariants
 *   R14  The cluster's own data is intact until one commit swaps the ledgers. Giving up only discards the staged one.
 *   R18  An attempt continues with what earlier ones have staged. After a crash the sync starts again from the stored role.
 *   R37  Before the swap, the root key has decrypted the staged data, and is stored there under this cluster's seal.
 */
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../base/assert.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Log, Signal } from '../../base/env.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { orAborted, type Scope } from '../../base/scope.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { readSealConfig } from '../../storage/seal/seal-config.ts';
import { RefusedByPrimary } from '../link/dial.ts';
import { REMEASURE_MS, SyncTooLarge } from '../sync/disk-space.ts';
import { NotConverging } from '../sync/merkle-sync.ts';
import { copyOwnRows, copyRootKeys } from './copy-own-rows.ts';
import type { SkeletonDeps } from './deps.ts';
import { sealRowsFor } from './own-seal.ts';
import { type RetryDecision, reconnect } from './reconnect.ts';
import { putOwn } from './rows.ts';
import { StagedLedger } from './staged-ledger.ts';
import { REPLICATION_TEXT } from './texts.ts';

/** The steps of the final role change, in order. */
export type Swap = {
  readonly reason: string;
  /**
   * Takes ownership of the staged ledger; call it under the command lock. Returns false if an operator's command has stopped this
   * role first.
   */
  claim(): boolean;
  /** Completes the staged data. `write` adds the rows of the new role. */
  prepare(write: (staged: BarrierControl) => Promise<void>): Promise<void>;
  commit(): Promise<void>;
  reopen(): Promise<void>;
};

/**
 * Thrown if the primary's recovery keys are strict (they cannot decrypt the data) and this cluster has no auto seal, so that it
 * could never unseal.
 */
export class Unopenable extends Refusal {
  constructor() {
    super(400, REPLICATION_TEXT.strictNeedsAutoSeal);
  }
}

export abstract class Bootstrap {
  readonly kind = 'bootstrapping';
  protected readonly staged: StagedLedger;
  readonly #deps: SkeletonDeps;
  readonly #log: Log;
  readonly #scope: Scope;
  /** The primary's root key. It is dropped when an attempt fails, because it may have been rotated. */
  #rootKey: Bytes | undefined;
  /** A swap stops this role, so the swap owns the staged ledger and the root key until it ends. */
  #isSwapping = false;

  constructor(deps: SkeletonDeps, scope: Scope, rootKey?: Bytes) {
    this.staged = new StagedLedger(deps.barrier.ledger);
    this.#deps = deps;
    this.#log = deps.env.log.named('replication');
    this.#scope = scope;
    this.#rootKey = rootKey;
  }

  protected abstract fetchRootKey(signal: Signal): Promise<Bytes>;

  /** Resolves with the staged ledger when it holds a state of the primary. */
  protected abstract copy(signal: Signal, rootKey: Bytes): Promise<Ledger>;

  /** Changes the role to secondary. */
  protected abstract finish(swap: Swap): Promise<void>;

  /** Changes the role to disabled, if `isDue` holds under the command lock. */
  protected abstract abandon(reason: string, isDue: () => boolean): Promise<void>;

  /** Records an error for the status. */
  protected abstract failed(error: unknown): void;

  async start(): Promise<void> {
    const { env, barrier } = this.#deps;
    assert(barrier.ledger.frozen(), 'a write during an initial sync would be lost in the swap');
    const attempts = {
      attempt: (signal: Signal) => this.#attempt(signal),
      failed: (error: unknown) => this.#afterFailure(error),
    };
    this.#scope.run(
      (signal) => reconnect(env, attempts, signal),
      (error) => {
        this.failed(error);
        this.#log.write('error', 'the initial sync stopped', { error: String(error) });
      },
    );
  }

  async stop(): Promise<void> {
    await this.#scope.end();
    if (!this.#isSwapping) await this.#release();
  }

  protected logAbandoned(error: string): void {
    this.#log.write('error', 'this cluster could not become a secondary; it keeps its own data', { error });
  }

  async #attempt(signal: Signal): Promise<RetryDecision> {
    this.#rootKey ??= await this.fetchRootKey(signal);
    const staged = await this.copy(signal, this.#rootKey);
    const rootKey = await this.#rootKeyOf(staged, signal);
    // The key service is called before the role change, which holds all requests.
    const sealRows = await sealRowsFor(this.#deps.seal, rootKey, signal);
    if (sealRows.length === 0 && (await readSealConfig(staged))?.strict) throw new Unopenable();
    // A role change waits for this task, so the task stops waiting for the change when its role stops.
    await orAborted(this.#swap(staged, rootKey, sealRows), signal);
    return 'stop';
  }

  /** The primary may have rotated its root key during the copy. */
  async #rootKeyOf(staged: Ledger, signal: Signal): Promise<Bytes> {
    const stagedBarrier = this.#deps.barrier.over(staged);
    if (this.#rootKey !== undefined && (await stagedBarrier.verifyRootKey(this.#rootKey)))
      return this.#rootKey;
    this.#wipeRootKey();
    this.#rootKey = await this.fetchRootKey(signal);
    if (await stagedBarrier.verifyRootKey(this.#rootKey)) return this.#rootKey;
    throw new Fault(REPLICATION_TEXT.rotatedMeanwhile);
  }

  async #swap(staged: Ledger, rootKey: Bytes, sealRows: readonly Entry[]): Promise<void> {
    const { barrier } = this.#deps;
    const { signal } = this.#scope;
    const stagedBarrier = barrier.over(staged);
    try {
      await this.finish({
        reason: 'initial synchronization finished',
        claim: () => {
          this.#isSwapping = !signal.aborted;
          return this.#isSwapping;
        },
        prepare: async (write) => {
          assert(this.#isSwapping, 'a swap claims the staged ledger first');
          await stagedBarrier.unseal(rootKey);
          await copyOwnRows(barrier, stagedBarrier);
          await copyRootKeys(barrier, stagedBarrier, rootKey);
          if (sealRows.length > 0) await putOwn(staged, sealRows);
          await write(stagedBarrier);
        },
        commit: () => this.staged.adopt(),
        reopen: async () => {
          barrier.seal();
          await barrier.unseal(rootKey);
          this.#log.write(
            'info',
            "initial sync finished; the primary's data has replaced this cluster's own",
          );
        },
      });
    } finally {
      stagedBarrier.seal();
      this.#isSwapping = false;
      if (signal.aborted) await this.#release();
    }
  }

  async #afterFailure(error: unknown): Promise<RetryDecision> {
    const { signal } = this.#scope;
    this.#wipeRootKey();
    this.failed(error);
    if (!isFinal(error)) {
      this.#log.write('warn', 'could not finish the initial sync; retrying', { error: messageOf(error) });
      return error instanceof SyncTooLarge ? { pauseMs: REMEASURE_MS } : 'back-off';
    }
    this.logAbandoned(messageOf(error));
    await this.staged.discard();
    await orAborted(
      this.abandon('enabling as a secondary failed', () => !signal.aborted),
      signal,
    );
    return 'stop';
  }

  #release(): Promise<void> {
    this.#wipeRootKey();
    return this.staged.discard();
  }

  #wipeRootKey(): void {
    if (this.#rootKey !== undefined) wipe(this.#rootKey);
    this.#rootKey = undefined;
  }
}

function isFinal(error: unknown): boolean {
  if (error instanceof RefusedByPrimary) return error.isFinal;
  return error instanceof NotConverging || error instanceof Unopenable;
}
