/** The ledger of one node of a cluster: it follows the active node until this node is to write. */
import type { Bytes } from '../../base/bytes.ts';
import type { FencingToken, Key } from '../engine/engine.ts';
import type { RecentOwnWrites } from './commit/recent-own-writes.ts';
import type { Content } from './content.ts';
import type { EncodedRecord, Ledger } from './ledger.ts';
import type { LogTail } from './wal/log-tail.ts';

/** What a ledger knew of its store when it was closed: the next one over the same store begins with it. */
export type Seen = {
  readonly content: Content<'memory'>;
  readonly tail: LogTail;
  readonly missing: readonly EncodedRecord[];
  /** What the ledger wrote last below own/. */
  readonly own: RecentOwnWrites;
  readonly staleIndex: boolean;
  readonly takeoversToDecline: number;
};

export interface StandbyLedger extends Ledger {
  /** Brings it to what is stored now. Nothing happens once it writes. */
  follow(): Promise<void>;
  /**
   * Brings it to every commit that was acknowledged before the call, usually with one read. Gives the stored values of `ownKeys`
   * as of that read. Rejects when it writes, or when the storage cannot confirm its state or has lost WAL entries.
   */
  catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]>;
  /**
   * Becomes the writer with the newest fence of the engine, and puts back from memory what the store has lost. Whether it
   * had lost anything, be it put back or not. `own` is what this node wrote last below own/, when no other node has written
   * since.
   */
  write(fence: FencingToken, own?: RecentOwnWrites): Promise<boolean>;
  /** What the next ledger over the same store may begin with, when this one is closed. Only a shared storage has it. */
  seen(): Seen | undefined;
}
