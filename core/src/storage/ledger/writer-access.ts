/** The ledger's interface for request workers, whose transactions run on other threads and commit here (`workers/`). */
import type { Bytes } from '../../base/bytes.ts';
import type { Key } from '../engine/engine.ts';
import type { ReadRange } from './commit/recent-writes.ts';
import type { LedgerTransaction } from './ledger.ts';
import type { SharedIndex } from './pages/shared-index.ts';

export type WriteWatcher = {
  /** Commit number `sequence` is about to write `key`. No read of the storage shows that yet. */
  writing(sequence: number, key: Key): void;
  /** Called when the ledger begins to refuse replicated writes. */
  frozen(): void;
};

export interface WriterAccess {
  /** Number of the last durable commit. */
  sequence(): number;
  /** Whether a listing may show commits that the watcher has not been notified of, as on a standby node with a shared storage. */
  trailsStorage(): boolean;
  /** Resolves when the commit that is in progress has ended. */
  settled(): Promise<void>;
  /** A transaction that has read `keys` and `ranges` as they were after commit number `sequence`. */
  resume(sequence: number, keys: readonly Key[], ranges: readonly ReadRange[]): LedgerTransaction;
  /** Returns the pages of the Merkle index in the form that other threads read. Undefined except in the embedded store. */
  sharedIndex(): SharedIndex | undefined;
  /** Reads a stored value without verifying it. The caller must check it against `sharedIndex`. */
  getUnchecked(key: Key): Promise<Bytes | undefined>;
  /** There is one watcher. Undefined removes it. */
  watch(watcher: WriteWatcher | undefined): void;
}
