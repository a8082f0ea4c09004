/**
 * The initial sync of a new secondary. The primary's data is staged and checked beside this cluster's own, then one commit
 * swaps them (R14). Until that commit the old data is intact, and giving up only discards what was staged.
 *
 * After a crash it starts again from its role row.
 */
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../../base/assert.ts';
import { wipe } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX, RECONNECT_MS_MIN } from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope, ScopeEnded } from '../../../base/scope.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { RefusedByPrimary } from '../../link/dial.ts';
import type { Identity } from '../../link/identity.ts';
import { sealRowsFor } from '../../skeleton/own-seal.ts';
import { putOwn } from '../../skeleton/rows.ts';
import { NotConverging } from '../../sync/run.ts';
import type { DrParts } from '../parts.ts';
import type { ChangeRole } from '../plan.ts';
import { type BootstrapRow, DISABLED, type Link } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { carryOwnRows } from './carry-own-rows.ts';
import { fetchPackage } from './fetch-package.ts';
import { initialSync } from './initial-sync.ts';
import { StagedData } from './staged-data.ts';
import { SecondaryTracker } from './tracker.ts';
import type { SecondaryView } from './view.ts';

/** Runs `work` under the command lock. */
type RunCommand = (work: (change: ChangeRole) => Promise<void>) => Promise<void>;

/** No seal of this cluster could open the staged data. */
class Unopenable extends Error {}

export class Bootstrap {
  readonly kind = 'bootstrapping';
  readonly #parts: DrParts;
  readonly #identity: Identity;
  readonly #link: Link;
  readonly #command: RunCommand;
  readonly #scope: Scope;
  readonly #tracker: SecondaryTracker;
  /** The primary's root key, until an attempt fails. */
  #rootKey: Uint8Array | undefined;
  /** Kept from one attempt to the next, until it is swapped in or discarded. */
  readonly #data: StagedData;

  constructor(parts: DrParts, row: BootstrapRow, rootKey: Uint8Array | undefined, command: RunCommand) {
    this.#parts = parts;
    this.#identity = parts.self.identity(row.setId);
    this.#link = row.link;
    this.#tracker = new SecondaryTracker(parts.deps.env.clock);
    this.#rootKey = rootKey;
    this.#data = new StagedData(parts.deps.env, parts.deps.barrier.ledger);
    this.#command = command;
    this.#scope = createScope(parts.state.signal());
  }

  async start(): Promise<void> {
    const { deps, log, keys } = this.#parts;
    await deps.barrier.ledger.freeze(new Refusal(400, TEXT.pathDisabled));
    await keys.begin();
    this.#scope.run(
      (signal) => this.#run(signal),
      (error) => {
        this.#tracker.disconnected(error);
        log.write('error', 'the initial sync stopped', { error: String(error) });
      },
    );
  }

  async stop(): Promise<void> {
    await this.#scope.end();
    await this.#discard();
  }

  view(): Readonly<SecondaryView> {
    return this.#tracker.snapshot();
  }

  async #run(signal: Signal): Promise<void> {
    const { deps, log } = this.#parts;
    for (let waitMs = RECONNECT_MS_MIN; !signal.aborted; waitMs = Math.min(2 * waitMs, RECONNECT_MS_MAX)) {
      try {
        return await this.#attempt(signal);
      } catch (error) {
        if (error instanceof ScopeEnded) throw error;
        // The primary may have rotated its root key.
        this.#wipeRootKey();
        this.#tracker.disconnected(error);
        const final = error instanceof RefusedByPrimary && error.isFinal;
        if (error instanceof NotConverging || error instanceof Unopenable || final)
          return this.#abandon(error);
        log.write('warn', 'could not finish the initial sync; retrying', { error: messageOf(error) });
      }
      await deps.env.timers.sleep(waitMs, signal);
    }
  }

  async #attempt(signal: Signal): Promise<void> {
    const { env, network, barrier, config, seal } = this.#parts.deps;
    const { ledger } = barrier;
    this.#rootKey ??= (await fetchPackage(env, network, this.#identity, this.#link, ledger, signal)).rootKey;
    const syncBytesPerSecond = config.syncBytesPerSecond ?? 0;
    const own = { identity: this.#identity, link: this.#link, tracker: this.#tracker };
    const staged = await initialSync(
      { env, barrier, network, syncBytesPerSecond, ...own },
      this.#data,
      signal,
    );
    // The key service is called before the role change, which holds all requests.
    const sealRows = await sealRowsFor(seal, this.#rootKey, signal);
    if (sealRows.length === 0 && (await readSealConfig(staged))?.strict)
      throw new Unopenable(TEXT.strictNeedsAutoSeal);
    await this.#asCommand((change) => this.#finish(change, staged, sealRows));
  }

  /** The role change stops this role and waits for its task, so the task stops waiting for the change then. */
  #asCommand(work: (change: ChangeRole) => Promise<void>): Promise<void> {
    const { signal } = this.#scope;
    // An operator's command that held the lock first may have stopped this role.
    const done = this.#command(async (change) => (signal.aborted ? undefined : work(change)));
    return orAborted(done, signal);
  }

  /** Swaps the staged data in, and becomes a secondary in the same commit. */
  async #finish(change: ChangeRole, staged: Ledger, sealRows: readonly Entry[]): Promise<void> {
    const { deps, log, store, stranded, copy } = this.#parts;
    const { env, barrier } = deps;
    assert(this.#rootKey !== undefined, 'a bootstrap finishes with the key of its data');
    // `stop` wipes this role's key before the barrier is reopened.
    const rootKey = Uint8Array.from(this.#rootKey);
    const beside = barrier.over(staged);
    await change({
      transition: 'finish-bootstrap',
      reason: 'initial synchronization finished',
      stopsAfterCommit: true,
      prepare: async () => {
        // The key must open the new data before the old data is given up.
        await beside.unseal(rootKey);
        await carryOwnRows(barrier, beside);
        if (sealRows.length > 0) await putOwn(staged, sealRows);
        if (this.#data.isUnverified) await copy.stage(beside, env.clock.now());
        await store.stage(beside, 'finish-bootstrap', {
          mode: 'secondary',
          setId: this.#identity.setId,
          link: this.#link,
        });
        beside.seal();
      },
      undo: () => beside.seal(),
      commit: () => this.#data.adopt(staged),
      reopen: async () => {
        barrier.seal();
        await barrier.unseal(rootKey);
        await store.load();
        await stranded.recount();
        await copy.load();
      },
    }).finally(() => wipe(rootKey));
    log.write('info', "initial sync finished; the primary's data has replaced this cluster's own");
  }

  async #abandon(error: Error): Promise<void> {
    const { deps, log } = this.#parts;
    log.write('error', 'this cluster could not become a secondary; it keeps its own data', {
      error: error.message,
    });
    await this.#discard();
    // An attempt may have stored a stranded set.
    await this.#parts.stranded.recount();
    await this.#asCommand((change) =>
      change({
        transition: 'abandon-bootstrap',
        reason: 'enabling as a secondary failed',
        // A restart after a failed commit would be refused again at once, in a loop.
        stopsAfterCommit: true,
        commit: (setRole) => deps.barrier.transact(async (tx) => setRole(tx, DISABLED)),
      }),
    );
  }

  async #discard(): Promise<void> {
    this.#wipeRootKey();
    await this.#data.discard();
  }

  #wipeRootKey(): void {
    if (this.#rootKey !== undefined) wipe(this.#rootKey);
    this.#rootKey = undefined;
  }
}
