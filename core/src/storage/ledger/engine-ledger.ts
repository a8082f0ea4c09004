/**
 * An open ledger on a storage engine. It assembles the `Ledger` interface and manages generations, which are complete copies of
 * the data. A staged generation is filled beside the current one, and then adopted in its place or discarded. The state machine
 * holds the in-memory state and commits changes, and the upkeep is the maintenance that depends on the kind of engine. To sweep
 * is to delete rows that nothing refers to. On its own it is the only writer of its engine; `shared-ledger.ts` and
 * `replica/member-ledger.ts` extend it for the nodes of a cluster.
 */

import { assert } from '../../base/assert.ts';
import { type Tracker, trackerOf } from '../../base/jobs.ts';
import { Mutex } from '../../base/mutex.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import type { Content } from './content.ts';
import { sweepLog } from './copy/repair.ts';
import type { Generations, LoadedGeneration } from './layout/generations.ts';
import type { Upkeep } from './layout/layout.ts';
import type { Ledger } from './ledger.ts';
import type { Generation, IndexStore } from './merkle/index-store.ts';
import { committing } from './parts/committing.ts';
import { following } from './parts/following.ts';
import { reading } from './parts/reading.ts';
import { repairing } from './parts/repairing.ts';
import { StateMachine } from './state-machine.ts';
import { StoredLog } from './wal/stored-log.ts';

const SWEEP_FAILED = 'could not delete old rows; the next start retries';

export class EngineLedger<Index extends IndexStore = IndexStore> {
  /** The interface that its consumers get. */
  readonly parts: Ledger;
  readonly #machine: StateMachine<Index>;
  readonly #generations: Generations<Index>;
  readonly #upkeep: Upkeep<Index>;
  /** Owns the work that no caller waits for. */
  readonly #scope = createScope();
  readonly #trackSweep: Tracker;
  /** Every ledger that it has staged, and those that are neither adopted nor discarded. */
  readonly #staged = new WeakMap<Ledger, EngineLedger<Index>>();
  readonly #pending = new Set<Ledger>();
  readonly #sweeps = new Mutex();
  /** The running rewrite of the stored index. Whatever reads the stored index waits for it. */
  #indexRepair: Promise<void> | undefined;
  /** Set once another ledger has adopted its generation. */
  #isAdopted = false;

  constructor(machine: StateMachine<Index>, generations: Generations<Index>, { isFillable = false } = {}) {
    const log = new StoredLog(machine);
    const upkeep = generations.layout.upkeepOf(machine, generations);
    const indexRepair = () => this.#indexRepair;
    this.#machine = machine;
    this.#generations = generations;
    this.#upkeep = upkeep;
    this.#trackSweep = trackerOf(machine.env, 'sweep the storage', this.#scope.signal);
    this.parts = {
      ...reading({ machine, log, indexRepair, follow: () => this.follow() }),
      ...committing({ machine, upkeep, compact: () => this.compact() }),
      ...following({ machine, log, inbox: upkeep.inbox, isFillable, sweep: () => this.sweep() }),
      ...repairing({ machine, upkeep, closed: this.#scope.signal, indexRepair }),
      stage: () => this.#stage(),
      fileCopies: () => upkeep.fileCopies((staged) => this.#hold(new EngineLedger(staged, generations))),
      adopt: (staged) => this.adopt(staged),
      discard: (staged) => this.#discard(staged),
      close: (options) => this.close(options),
    };
  }

  /** Finishes the work that the last process left behind. */
  async recover({ staleIndex }: LoadedGeneration<Index>): Promise<void> {
    if (staleIndex) await this.repairStaleIndex();
    await this.#upkeep.inbox?.recover();
    this.sweep();
  }

  /** A sole writer has no other node to follow. */
  async follow(): Promise<void> {}

  /** Compacts the storage, after deleting the rows of replaced or discarded generations. */
  async compact(): Promise<boolean> {
    await this.#sweepAll();
    return this.#upkeep.compact();
  }

  /** Makes the data of `staged` the current data, and deletes the old generation. */
  async adopt(staged: Ledger): Promise<void> {
    const other = this.#ownerOf(staged);
    await this.#upkeep.inbox?.drain();
    await other.#upkeep.stop({ checkpoint: false });
    await this.#machine.exclusive(() =>
      other.#machine.exclusive(async () => {
        const { content, index } = other.#machine;
        assert(!content.repairing, 'adopt: the staged ledger is not settled');
        await this.replace({ content, index }, () => this.makeCurrent(content));
        this.#pending.delete(staged);
        void other.#scope.end();
        other.#isAdopted = true;
        other.#machine.fail(new Fault('the staged ledger has been adopted'));
      }),
    );
  }

  /**
   * Switches to the generation that `commit` makes the current one, and deletes the old one. The caller must hold the commit lock
   * (`exclusive`).
   */
  async replace(next: Generation<Index>, commit: () => Promise<void>): Promise<void> {
    // Other nodes may see the swap before this one learns of it, so the ledger is not idle meanwhile.
    this.#machine.nextSequence();
    const { content, index } = this.#machine;
    await commit();
    this.#machine.replace(next);
    const deleted = this.#generations.release({ content, index }).then(() => this.#sweepAll());
    void this.#inBackground(
      this.#trackSweep(() => deleted),
      SWEEP_FAILED,
    );
  }

  /** Deletes, in the background, rows that nothing refers to any more. */
  sweep(): void {
    void this.#inBackground(
      this.#trackSweep(() => this.#sweepAll()),
      SWEEP_FAILED,
    );
  }

  async close({ checkpoint = true } = {}): Promise<void> {
    if (this.#isAdopted) return;
    await this.stop({ checkpoint });
    await this.#machine.index.close();
  }

  protected makeCurrent(content: Content): Promise<void> {
    return this.#machine.commit([this.#generations.pointerTo(content)], 'urgent');
  }

  protected repairStaleIndex(onRepaired?: () => void): Promise<void> {
    const repair = this.parts
      .repairIndex(() => undefined)
      .then(() => {
        onRepaired?.();
        this.#machine.env.log.write('info', 'the stored Merkle tree is repaired');
      });
    this.#indexRepair = this.#inBackground(
      repair,
      'could not repair the stored Merkle tree; the next start retries',
    );
    return this.#indexRepair;
  }

  /** Ends all work, and leaves the index open. */
  protected async stop({ checkpoint }: { readonly checkpoint: boolean }): Promise<void> {
    void this.#scope.end();
    await this.#upkeep.inbox?.close();
    await this.#scope.end();
    // A shared store may be unreachable, and its next writer must not wait for that.
    if (this.#machine.catchUp === undefined) await this.#machine.settled();
    await this.#upkeep.stop({ checkpoint });
    this.#machine.fail(new Fault('the ledger is closed'));
  }

  /** Call it after `stop`, if the process continues with the same store. */
  protected async discardAllStaged(): Promise<void> {
    for (const staged of this.#pending) await this.#discard(staged);
  }

  protected machineOf(staged: Ledger): StateMachine<Index> {
    return this.#ownerOf(staged).#machine;
  }

  /** Never rejects. */
  #inBackground(work: Promise<void>, message: string): Promise<void> {
    const failed = (error: unknown) => {
      if (!this.#scope.signal.aborted)
        this.#machine.env.log.write('error', message, { error: String(error) });
    };
    this.#scope.run(() => work, failed);
    return work.catch(() => undefined);
  }

  async #stage(): Promise<Ledger> {
    const { engine, fence, env } = this.#machine;
    const generation = await this.#machine.exclusive(() => this.#generations.create());
    const machine = new StateMachine(engine, fence, env, generation);
    return this.#hold(new EngineLedger(machine, this.#generations, { isFillable: true }));
  }

  #hold(staged: EngineLedger<Index>): Ledger {
    this.#staged.set(staged.parts, staged);
    this.#pending.add(staged.parts);
    return staged.parts;
  }

  async #discard(staged: Ledger): Promise<void> {
    const other = this.#ownerOf(staged);
    await other.close({ checkpoint: false });
    this.#pending.delete(staged);
    this.#generations.abandon(other.#machine.content.rows.generation);
    this.sweep();
  }

  #ownerOf(staged: Ledger): EngineLedger<Index> {
    const owner = this.#staged.get(staged);
    assert(owner !== undefined, 'not a ledger that was staged here');
    return owner;
  }

  async #sweepAll(): Promise<void> {
    const machine = this.#machine;
    for (const step of [
      () => machine.exclusive(() => sweepLog(machine)),
      () => this.#sweeps.run(() => this.#upkeep.sweep()),
    ]) {
      for (let more = true; more && !this.#scope.signal.aborted;) more = await step();
    }
  }
}
