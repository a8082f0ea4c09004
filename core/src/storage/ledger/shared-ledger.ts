/** The ledger of one node over rows that several share. It follows their WAL, and writes once its node has taken over. */

import type { Bytes } from '../../base/bytes.ts';
import { equalConstantTime } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import type { FencingToken, Key } from '../engine/engine.ts';
import type { Seen } from './apply/from-shared-storage.ts';
import { StorageFollower } from './apply/from-shared-storage.ts';
import type { OwnMemory } from './commit/own-memory.ts';
import { EngineLedger } from './engine-ledger.ts';
import type { Journal } from './journal.ts';
import type { Generations } from './layout/generations.ts';
import type { FollowingLedger } from './ledger.ts';
import type { IndexRows } from './merkle/index-rows.ts';

export class SharedLedger extends EngineLedger<IndexRows> {
  readonly #journal: Journal<IndexRows>;
  readonly #generations: Generations<IndexRows>;
  readonly #follower: StorageFollower;

  constructor(journal: Journal<IndexRows>, generations: Generations<IndexRows>, seen: Seen | undefined) {
    super(journal, generations);
    this.#journal = journal;
    this.#generations = generations;
    this.#follower = new StorageFollower(journal, seen);
    journal.catchUp = () => (journal.reads ? this.follow() : this.#follower.compare());
  }

  forVault(): FollowingLedger {
    return {
      ...this.parts,
      follow: () => this.follow(),
      catchUp: (ownKeys) => this.#catchUp(ownKeys),
      write: (fence, own) => this.#write(fence, own),
      seen: () => this.#seen(),
    };
  }

  override follow(): Promise<void> {
    return this.#journal.exclusive(async () => {
      if (this.#journal.reads) await this.#follower.follow();
    });
  }

  async #catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    const { isCurrent, values } = await this.#follower.probe(ownKeys);
    if (!isCurrent) await this.follow();
    if (!this.#journal.reads) throw new Fault('this node writes the storage now');
    if (this.#follower.missing.length > 0) throw new Fault('the storage lacks the last WAL entries');
    return values;
  }

  async #write(fence: FencingToken, before?: OwnMemory): Promise<boolean> {
    const journal = this.#journal;
    const staleIndex = await journal.exclusive(async () => {
      await this.#follower.follow();
      const { content } = journal;
      const { generation } = content.rows;
      if (content.damaged && this.#follower.takeoversToDecline > 0) {
        this.#follower.takeoversToDecline -= 1;
        throw new Fault('the data of this node is damaged, so another node should become active');
      }
      this.#generations.begin(fence);
      if (generation > 0 && !content.repairing && !content.damaged) {
        await this.#generations.resume(generation);
        journal.begin(fence);
        return this.#follower.staleIndex;
      }
      const opened = await this.#generations.open();
      journal.begin(fence, opened);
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

  #seen(): Seen {
    const { content, tail, own } = this.#journal;
    const { missing, staleIndex, takeoversToDecline } = this.#follower;
    return { content, tail, own, missing, staleIndex, takeoversToDecline };
  }

  /** Nobody else has written since: what differs was lost. */
  async #putBackOwn(before: OwnMemory): Promise<void> {
    const tx = this.parts.begin();
    for (const [key, value] of before.all()) {
      const stored = await tx.get(key);
      if (value === undefined && stored !== undefined) tx.delete(key);
      if (value !== undefined && (stored === undefined || !equalConstantTime(stored, value)))
        tx.put(key, value);
    }
    await this.parts.commit(tx);
    this.#journal.own.note(new Map(before.all()));
  }
}
