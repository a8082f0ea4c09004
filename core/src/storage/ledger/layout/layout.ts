/**
 * How a ledger is laid out in its engine: as rows only (`row-layout.ts`), or in the folders of the embedded store
 * (`pages/paged-layout.ts`). `layoutOf` chooses, and no other code of the ledger depends on which it is. A generation is one
 * complete copy of the data. The inbox holds WAL entries that were received but not yet applied.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Key, StorageEngine, Write } from '../../engine/engine.ts';
import type { HeadDocument } from '../content.ts';
import type { FileCopies } from '../copy/by-files.ts';
import type { LedgerEnv } from '../env.ts';
import type { Inbox, Ledger, Progress } from '../ledger.ts';
import type { IndexStore } from '../merkle/index-store.ts';
import type { StateMachine } from '../state-machine.ts';
import type { Generations } from './generations.ts';
import type { RowKeys } from './rows.ts';

export interface Layout<Index extends IndexStore = IndexStore> {
  readonly engine: StorageEngine;
  /** Returns the index store of a generation that has had a commit. */
  indexOf(rows: RowKeys, env: LedgerEnv): Index;
  /** Starts the layout's maintenance work for a ledger. */
  upkeepOf(machine: StateMachine<Index>, generations: Generations<Index>): Upkeep<Index>;
  /** Index of the oldest WAL entry that a stored generation has. */
  oldestOf(rows: RowKeys, document: HeadDocument): Promise<number>;
  /** Whether a generation has WAL entries in its inbox, while no ledger is open. */
  hasUnapplied(rows: RowKeys): Promise<boolean>;
  /** Returns the index rows for data rows that are copied into this engine. */
  indexRowsOf(writes: readonly Write[], rows: RowKeys, sha256: (message: Bytes) => Bytes): readonly Write[];
  /** Deletes a generation, or a batch of its rows. `first` is the first that is left. */
  drop(rows: RowKeys, first: Key, commit: (writes: readonly Write[]) => Promise<void>): Promise<void>;
}

/** The maintenance work of an open ledger that depends on its layout. It outlives a change of the generation. */
export interface Upkeep<Index extends IndexStore = IndexStore> {
  readonly inbox: (Inbox & { recover(): Promise<void>; close(): Promise<void> }) | undefined;
  /** Rewrites the stored form of the Merkle index, without changing any hash. `progress` may throw to end it. */
  repairIndex(progress: Progress): Promise<void>;
  /** Rebuilds the Merkle index from the data as it is. */
  reindex(progress: Progress): Promise<void>;
  /** Truncates one batch of the WAL before `index`. Returns whether it was the last. */
  truncate(index: number): Promise<boolean>;
  /** Deletes one batch of an obsolete generation. Returns whether there may be more. */
  sweep(): Promise<boolean>;
  compact(): Promise<boolean>;
  /** Returns the file-level export and import of the data. Undefined except in the embedded store. */
  fileCopies(ledgerOver: (staged: StateMachine<Index>) => Ledger): FileCopies | undefined;
  /** Waits for the background work, and starts no more. `checkpoint` saves the next start from replaying the WAL. */
  stop(options: { readonly checkpoint: boolean }): Promise<void>;
}
