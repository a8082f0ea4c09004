/**
 * The interface through which handlers restore a Vault or OpenBao snapshot, converting it to Holdfast's format, or try that in a
 * dry run. The restore of another Holdfast cluster's files waits for its key shares in the same way. `node/conversions.ts` implements it.
 */
import type { ConversionStatus } from '@holdfast/api/conversion-status';
import type { LockedRestore } from '../../backup/unlock.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { RestoreOrder } from '../../replication/dr/restore-notes.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import type { RestoreMarker } from '../../storage/seal/restore-marker.ts';

export type ConversionRequest = {
  readonly file: ArchiveFile;
  readonly exclude: readonly string[];
  /** Whether items that cannot be converted are stored as closed (unusable), instead of blocking the restore. */
  readonly keepsClosed?: boolean;
  /** The source has stopped for good, so this cluster does not become a copy of it. */
  readonly replacesOriginal?: boolean | undefined;
  readonly isDryRun: boolean;
  readonly order?: RestoreOrder | undefined;
};

export interface ConversionControl {
  /**
   * Starts a restore or dry run. Resolves when key shares are needed, at the end, or after a bounded wait. Rejects if it has
   * failed by then.
   */
  start(request: ConversionRequest | LockedRestore): Promise<ConversionStatus>;
  /** Submits a key share for the dry run `id`, and waits as `start` does. */
  submit(id: string, share: Bytes): Promise<ConversionStatus>;
  /** Returns the full status. Show it only to a caller with a token. */
  status(): Promise<ConversionStatus | undefined>;
  /** Cancels a conversion. An empty `id` means the current one. */
  cancel(id: string): Promise<void>;

  /** Whether this node reports that it is sealed, and serves nothing, because its data is about to be replaced. */
  isPending(): boolean;
  /** Whether the pending restore runs on another node. */
  isPendingElsewhere(): boolean;
  /** The public status of a pending restore, or of one that has failed recently. */
  marker(): RestoreMarker | undefined;
  /** On a standby node with a pending restore: refreshes `marker` from the active node. Never rejects. */
  catchUp(): Promise<void>;
  /** For sys/unseal. Returns warnings for this caller alone, or undefined if the call is meant for the node's own seal. */
  unseal(share: Bytes | 'reset'): Promise<readonly string[] | undefined>;
}
