/**
 * The ledger of one node on a storage that several nodes share (PostgreSQL or etcd). It follows the active node's WAL, and writes
 * once this node has taken over. If the database has lost its last commits, it then writes them again from memory. Entries below
 * `own/` are not replicated and are in no WAL entry, so they are remembered separately. A generation is one complete copy of the
 * data.
 */

import type { Bytes } from '../../base/bytes.ts';
import { sameValue } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import type { FencingToken, Key } from '../engine/engine.ts';
import { StorageFollower } from './apply/from-shared-storage.ts';
import type { RecentOwnWrites } from './commit/recent-own-writes.ts';
import { EngineLedger } from './engine-ledger.ts';
import type { Generations } from './layout/generations.ts';
import type { IndexRows } from './merkle/index-rows.ts';
import type { LastKnownState, StandbyLedger } from './standby-ledger.ts';
import type { StateMachine } from './state-machine.ts';

export class SharedLedger extends EngineLedger<IndexRows> {
  readonly #machine: StateMachine<IndexRows>;
  readonly #generations: Generations<IndexRows>;
  readonly #follower: StorageFollower;

  constructor(
    machine: StateMachine<IndexRows>,
    generations: Generations<IndexRows>,
    seen: LastKnownState | undefined,
  ) {
    super(machine, generations);
    this.#machine = machine;
    this.#generations = generations;
    this.#follower = new StorageFollower(machine, seen);
    machine.catchUp = () => (machine.reads ? this.follow() : this.#follower.compare());
  }

  /** Returns the interface that the node uses. */
  forVault(): StandbyLedger {
    return {
      ...this.parts,
      follow: () => this.follow(),
      catchUp: (ownKeys) => this.#catchUp(ownKeys),
      write: (fence, own) => this.#write(fence, own),
      seen: () => this.#seen(),
    };
  }

  override follow(): Promise<void> {
    return this.#machine.exclusive(async () => {
      if (this.#machine.reads) await this.#follower.follow();
    });
  }

  async #catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    const { isCurrent, values } = await this.#follower.probe(ownKeys);
    if (!isCurrent) await this.follow();
    if (!this.#machine.reads) throw new Fault('this node writes the storage now');
    if (this.#follower.missing.length > 0) throw new Fault('the storage lacks the last WAL entries');
    return values;
  }

  async #write(fence: FencingToken, before?: RecentOwnWrites): Promise<boolean> {
    const machine = this.#machine;
    const staleIndex = await machine.exclusive(async () => {
      await this.#follower.follow();
      const { content } = machine;
      const { generation } = content.rows;
      if (content.damaged && this.#follower.takeoversToDecline > 0) {
        this.#follower.takeoversToDecline -= 1;
        throw new Fault('the data of this node is damaged, so another node should become active');
      }
      this.#generations.begin(fence);
      if (generation > 0 && !content.repairing && !content.damaged) {
        await this.#generations.resume(generation);
        machine.begin(fence);
        return this.#follower.staleIndex;
      }
      const opened = await this.#generations.open();
      machine.begin(fence, opened);
      return opened.staleIndex;
    });
    // Requests use the index in memory, so they need not wait.
    if (staleIndex)
      void this.repairStaleIndex(() => {
        this.#follower.staleIndex = false;
      });
    const missing = this.#follower.toPutBack();
    if (missing.length > 0) await this.parts.apply(missing);
    this.#follower.hasPutBack();
    if (before !== undefined) await this.#putBackOwn(before);
    this.sweep();
    return missing.length > 0 || this.#follower.hasLost;
  }

  #seen(): LastKnownState {
    const { content, tail, own } = this.#machine;
    const { missing, staleIndex, takeoversToDecline } = this.#follower;
    return { content, tail, own, missing, staleIndex, takeoversToDecline };
  }

  /** Puts back lost writes below `own/`. No other node has written since, so whatever differs was lost. */
  async #putBackOwn(before: RecentOwnWrites): Promise<void> {
    const tx = this.parts.begin();
    for (const [key, value] of before.all()) {
      if (sameValue(await tx.get(key), value)) continue;
      if (value === undefined) tx.delete(key);
      else tx.put(key, value);
    }
    await this.parts.commit(tx);
    this.#machine.own.note(new Map(before.all()));
  }
}
