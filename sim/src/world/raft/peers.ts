/** The channel from one Raft member's process to the others. Statuses are as old as the last exchange, and calls time out. */
import type { Signal, Timers } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { withDeadline } from '@holdfast/core/base/scope';
import { type MemoryMembers, MemoryPeers } from '@holdfast/core/cluster/replica/testing/memory-peers';
import type { HeldFiles } from '@holdfast/core/storage/ledger/copy/by-files';

const EXCHANGE_MS = 500;
const STALL_MS = 4000;

export type Channel = {
  readonly timers: Timers;
  latencyMs(): number;
  reaches(id: string): boolean;
};

export class SimPeers extends MemoryPeers {
  override hasStaleStatuses = true;
  readonly #timers: Timers;
  readonly #copies = new Set<Promise<HeldFiles>>();

  constructor(members: MemoryMembers, selfId: string, { timers, latencyMs, reaches }: Channel) {
    super(members, selfId);
    members.handles.set(selfId, this);
    this.#timers = timers;
    this.transit = async (id) => {
      await timers.sleep(latencyMs());
      if (!reaches(id)) throw new Fault(`${id} is unreachable`);
    };
    void this.#exchange();
  }

  override async openCopy(id: string, swapId: string | undefined, signal: Signal): Promise<HeldFiles> {
    const inTime = <T>(work: Promise<T>) => withDeadline(this.#timers, STALL_MS, `${id} stalls`, () => work);
    const opening = super.openCopy(id, swapId, signal);
    this.#copies.add(opening);
    try {
      const { files, next } = await inTime(opening);
      return {
        files,
        next: () => inTime(next()),
        release: async () => this.#release(opening),
      };
    } catch (error) {
      this.#release(opening);
      throw error;
    }
  }

  /** Its connections break, so the sources release their copies. */
  died(): void {
    this.serve(undefined);
    for (const copy of this.#copies) this.#release(copy);
  }

  #release(copy: Promise<HeldFiles>): void {
    if (this.#copies.delete(copy)) copy.then(({ release }) => release()).catch(() => undefined);
  }

  async #exchange(): Promise<void> {
    for (; ; await this.#timers.sleep(EXCHANGE_MS)) await this.refresh();
  }
}
