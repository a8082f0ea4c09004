/** The ledger of one node over rows that several share. It follows their WAL, and writes once its node has taken over. */

import type { Bytes } from '../../base/bytes.ts';
import { equalConstantTime } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import type { FencingToken, Key } from '../engine/engine.ts';
import type { Seen } from './apply/reader.ts';
import { Reader } from './apply/reader.ts';
import type { OwnMemory } from './commit/own-memory.ts';
import { EngineLedger } from './engine-ledger.ts';
import type { Journal } from './journal.ts';
import type { Generations } from './layout/generations.ts';
import type { FollowingLedger } from './ledger.ts';
import type { IndexRows } from './merkle/index-rows.ts';

export class SharedLedger extends EngineLedger<IndexRows> {
  readonly #journal: Journal<IndexRows>;
  readonly #generations: Generations<IndexRows>;
  readonly #reader: Reader;

  constructor(journal: Journal<IndexRows>, generations: Generations<IndexRows>, seen: Seen | undefined) {
    super(journal, generations);
    this.#journal = journal;
    this.#generations = generations;
    this.#reader = new Reader(journal, seen);
    journal.catchUp = () => (journal.reads ? this.follow() : this.#reader.compare());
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
      if (this.#journal.reads) await this.#reader.follow();
    });
  }

  async #catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    const { isCurrent, values } = await this.#reader.probe(ownKeys);
    if (!isCurrent) await this.follow();
    if (!this.#journal.reads) throw new Fault('this node writes the storage now');
    if (this.#reader.missing.length > 0) throw new Fault('the storage lacks the last WAL entries');
    return values;
  }

  async #write(fence: FencingToken, before?: OwnMemory): Promise<boolean> {
    const journal = this.#journal;
    const staleIndex = await journal.exclusive(async () => {
      await this.#reader.follow();
      const { content } = journal;
      const { generation } = content.rows;
      if (content.damaged && this.#reader.takeoversToDecline > 0) {
        this.#reader.takeoversToDecline -= 1;
        throw new Fault('the data of this node is damaged, so another node should become active');
      }
      this.#generations.begin(fence);
      if (generation > 0 && !content.repairing && !content.damaged) {
        await this.#generations.resume(generation);
        journal.begin(fence);
        return this.#reader.staleIndex;
      }
      const opened = await this.#generations.open();
      journal.begin(fence, opened);
      return opened.staleIndex;
    });
    // Requests use the index in memory, so they need not wait.
    if (staleIndex)
      void this.repairStaleIndex(() => {
        this.#reader.staleIndex = false;
      });
    const missing = this.#reader.toPutBack();
    if (missing.length > 0) await this.parts.apply(missing);
    this.#reader.hasPutBack();
    if (before !== undefined) await this.#putBackOwn(before);
    this.sweep();
    return missing.length > 0 || this.#reader.hasLost;
  }

  #seen(): Seen {
    const { content, tail, own } = this.#journal;
    const { missing, staleIndex, takeoversToDecline } = this.#reader;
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
