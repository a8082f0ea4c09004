/**
 * The layout of a ledger in the embedded store. Each generation (a complete copy of the data) has a folder, with the pages of its
 * Merkle index and its inbox of WAL entries that are not yet applied.
 */

import type { EmbeddedEngine, Write } from '../../engine/engine.ts';
import type { HeadDocument } from '../content.ts';
import type { FileCopies } from '../copy/by-files.ts';
import { exportCheckpoint, importCheckpoint } from '../copy/files/dr-checkpoint.ts';
import { awaitExports } from '../copy/files/sender.ts';
import { sweepLog, truncate } from '../copy/repair.ts';
import type { LedgerEnv } from '../env.ts';
import { STORE_FORMAT } from '../folder/checked-file.ts';
import { FileInbox } from '../inbox/file-inbox.ts';
import { InboxFiles } from '../inbox/files.ts';
import type { Generations } from '../layout/generations.ts';
import type { Layout, Upkeep } from '../layout/layout.ts';
import type { RowKeys } from '../layout/rows.ts';
import type { Ledger, Progress } from '../ledger.ts';
import { Checkpointer } from '../merkle/checkpointer.ts';
import type { StateMachine } from '../state-machine.ts';
import { IndexPages } from './index-pages.ts';

export class PagedLayout implements Layout<IndexPages> {
  readonly engine: EmbeddedEngine;

  constructor(engine: EmbeddedEngine) {
    this.engine = engine;
  }

  indexOf(rows: RowKeys, env: LedgerEnv): IndexPages {
    return new IndexPages(this.engine, rows, env);
  }

  /** Starts the maintenance work of an open ledger: checkpoints of the index, WAL truncation and compaction. */
  upkeepOf(machine: StateMachine<IndexPages>, generations: Generations<IndexPages>): Upkeep<IndexPages> {
    return new PagedUpkeep(machine, generations);
  }

  /**
   * Returns the index of the oldest WAL entry that is really stored. It may be later than the recorded `oldest`, if WAL segment
   * files were deleted by hand.
   */
  async oldestOf(rows: RowKeys, { head, oldest }: HeadDocument): Promise<number> {
    if (oldest > head.index) return oldest;
    const range = { from: rows.logRow(oldest), to: rows.logRow(head.index + 1), limit: 1, keysOnly: true };
    const [first] = await this.engine.range(range);
    return first === undefined ? head.index + 1 : rows.indexOfLogRow(first.key);
  }

  async hasUnapplied({ generation }: RowKeys): Promise<boolean> {
    return (await new InboxFiles(() => this.engine.folders.of(generation)).stored()).length > 0;
  }

  indexRowsOf(): readonly Write[] {
    return [];
  }

  drop({ generation }: RowKeys): Promise<void> {
    return this.engine.folders.drop(generation);
  }
}

class PagedUpkeep implements Upkeep<IndexPages> {
  readonly inbox: FileInbox | undefined;
  readonly #machine: StateMachine<IndexPages>;
  readonly #generations: Generations<IndexPages>;
  readonly #checkpointer: Checkpointer;

  constructor(machine: StateMachine<IndexPages>, generations: Generations<IndexPages>) {
    this.#machine = machine;
    this.#generations = generations;
    // An inbox would let a Raft cluster acknowledge WAL entries from one disk.
    if (machine.membership === undefined) this.inbox = new FileInbox(machine, machine.index.folders);
    this.#checkpointer = new Checkpointer(machine);
    machine.repairPages = () => this.#checkpointer.repairPages();
    machine.beforeBatch = () => this.#checkpointer.beforeBatch();
    machine.onWritten = () => this.#checkpointer.review();
    this.#checkpointer.review();
  }

  async repairIndex(progress: Progress): Promise<void> {
    if (!this.#machine.integrity.isDamaged) await this.#rebuild('only-if-intact', progress);
  }

  reindex(progress: Progress): Promise<void> {
    return this.#rebuild('accept-data', progress);
  }

  /** The store deletes log rows only from either end, so what a repair has left behind is deleted first. */
  truncate(index: number): Promise<boolean> {
    const machine = this.#machine;
    return machine.exclusive(async () => !(await sweepLog(machine)) && truncate(machine, index));
  }

  /** Commits need not wait while a folder is deleted. */
  sweep(): Promise<boolean> {
    return this.#generations.sweep();
  }

  async compact(): Promise<boolean> {
    await this.#machine.index.pages.rewriteNext();
    await this.#checkpointer.write();
    const isErased = (await this.#machine.engine.compact?.()) ?? false;
    await awaitExports(this.#machine);
    return isErased;
  }

  fileCopies(ledgerOver: (staged: StateMachine<IndexPages>) => Ledger): FileCopies {
    const [machine, generations] = [this.#machine, this.#generations];
    return {
      format: STORE_FORMAT,
      export: () => exportCheckpoint(machine, this.#checkpointer),
      import: (checkpoint, receiving) =>
        importCheckpoint(machine, generations, checkpoint, receiving).then(ledgerOver),
    };
  }

  stop(options: { readonly checkpoint: boolean }): Promise<void> {
    return this.#checkpointer.stop(options);
  }

  async #rebuild(rule: 'only-if-intact' | 'accept-data', progress: Progress): Promise<void> {
    const { shared, local } = this.#machine.content;
    const total = shared.count + local.count;
    let done = 0;
    await this.#checkpointer.rebuild(rule, (entries) => {
      done += entries;
      progress(Math.min(done, total), total);
    });
    progress(total, total);
  }
}
