/**
 * The layout of a ledger that consists only of key-value rows, as on PostgreSQL and etcd. Its Merkle index is held in memory, and
 * stored as one row per entry. WAL entries from a primary are applied at once, so there is no inbox of unapplied ones. A
 * generation is one complete copy of the data.
 */

import { SWEEP_ROWS_MAX } from '../../../base/limits.ts';
import type { Key, RowEngine, Write } from '../../engine/engine.ts';
import { prefixEnd } from '../../engine/engine.ts';
import type { HeadDocument } from '../content.ts';
import { truncate } from '../copy/repair.ts';
import type { LedgerEnv } from '../env.ts';
import { adoptData } from '../integrity/verify.ts';
import { IndexRows } from '../merkle/index-rows.ts';
import { writeIndexRows } from '../merkle/rewrite-rows.ts';
import type { StateMachine } from '../state-machine.ts';
import type { Generations } from './generations.ts';
import type { Layout, Upkeep } from './layout.ts';
import { indexRowsOf, type RowKeys } from './rows.ts';

export class RowLayout implements Layout<IndexRows> {
  readonly engine: RowEngine;
  readonly indexRowsOf = indexRowsOf;

  constructor(engine: RowEngine) {
    this.engine = engine;
  }

  indexOf(rows: RowKeys, env: LedgerEnv): IndexRows {
    return new IndexRows(this.engine, rows, env);
  }

  /** Returns the maintenance operations of an open ledger. */
  upkeepOf(machine: StateMachine<IndexRows>, generations: Generations<IndexRows>): Upkeep<IndexRows> {
    return {
      inbox: undefined,
      repairIndex: (progress) => writeIndexRows(machine, progress),
      async reindex(progress) {
        await adoptData(machine);
        await writeIndexRows(machine, progress);
      },
      truncate: (index) => machine.exclusive(() => truncate(machine, index)),
      sweep: () => machine.exclusive(() => generations.sweep()),
      compact: async () => (await this.engine.compact?.()) ?? false,
      fileCopies: () => undefined,
      stop: async () => undefined,
    };
  }

  async oldestOf(_: RowKeys, { oldest }: HeadDocument): Promise<number> {
    return oldest;
  }

  async hasUnapplied(): Promise<boolean> {
    return false;
  }

  /** Deletes one batch of a generation's rows, from the row `first` on. */
  async drop(
    { prefix }: RowKeys,
    first: Key,
    commit: (writes: readonly Write[]) => Promise<void>,
  ): Promise<void> {
    const limit = Math.min(SWEEP_ROWS_MAX, this.engine.limits.rangeEntriesMax);
    const found = await this.engine.range({ from: first, to: prefixEnd(prefix), limit, keysOnly: true });
    await commit(found.map(({ key }) => ({ key, value: undefined })));
  }
}
