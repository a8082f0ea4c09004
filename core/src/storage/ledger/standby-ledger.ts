/** The ledger of one node of a cluster. It follows the active node until this node becomes active. */
import type { Bytes } from '../../base/bytes.ts';
import type { FencingToken, Key } from '../engine/engine.ts';
import type { RecentOwnWrites } from './commit/recent-own-writes.ts';
import type { Content } from './content.ts';
import type { EncodedRecord, Ledger } from './ledger.ts';
import type { LogTail } from './wal/log-tail.ts';

/** A ledger's state when it was closed. The next ledger over the same store starts from it. */
export type LastKnownState = {
  /** The WAL position, Merkle index and epochs. */
  readonly content: Content<'memory'>;
  /** The newest WAL entries. */
  readonly tail: LogTail;
  /** WAL entries that were durable once, and that the storage has lost. */
  readonly missing: readonly EncodedRecord[];
  /** The ledger's latest unreplicated writes (below `own/`), which are in no WAL entry. */
  readonly own: RecentOwnWrites;
  /** The stored Merkle index was found wrong, and must be rewritten. */
  readonly staleIndex: boolean;
  /** How many more times this node declines to become active, because its data is damaged. */
  readonly takeoversToDecline: number;
};

export interface StandbyLedger extends Ledger {
  /** Catches up with what is stored now. Does nothing once this ledger writes. */
  follow(): Promise<void>;
  /**
   * Catches up with every commit that was acknowledged before the call, usually with one read. Returns the stored values of
   * `ownKeys` as of that read. Rejects if this ledger writes, or if the storage cannot confirm its state or has lost WAL entries.
   */
  catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]>;
  /**
   * Becomes the writer with the engine's newest fence, and puts back from memory what the store has lost. Returns whether
   * anything was lost, even if it was put back. `own` is what this node last wrote below own/, if no other node has written
   * since.
   */
  write(fence: FencingToken, own?: RecentOwnWrites): Promise<boolean>;
  /** The state that the next ledger over the same store may start from, after this one is closed. Only for a shared storage. */
  seen(): LastKnownState | undefined;
}
