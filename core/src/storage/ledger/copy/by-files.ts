/**
 * A copy of a ledger's replicated entries as the files of its store, for the initial sync of a DR secondary. Only the embedded
 * store has it. No file of a checkpoint has ever held an entry of `own/`.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Head, Ledger } from '../ledger.ts';

export type CheckpointFile = { readonly name: string; readonly bytes: number };

/** The replicated entries and their Merkle index, exactly as they are at `head`. */
export type Checkpoint = {
  readonly head: Head;
  /** How many entries it holds, for progress only. */
  readonly entries: number;
  readonly files: readonly CheckpointFile[];
};

/** Reads the files of a checkpoint once, in their order. Until it is released it keeps their disk space. */
export interface FileExport {
  readonly checkpoint: Checkpoint;
  /** The next `bytesMax` bytes, or fewer at the end of a file. Empty after the last file. Valid until the next call. */
  next(bytesMax: number): Promise<Bytes>;
  release(): Promise<void>;
}

/** Writes the files of a checkpoint, in their order, into a staged generation. Calls do not overlap. */
export interface FileImport {
  /** The next bytes. They never extend past the end of a file, and are not kept after the call. */
  append(bytes: Bytes): Promise<void>;
  /**
   * Makes the files durable, and gives the staged ledger at the checkpoint's head. Throws Divergence unless the index has the
   * Merkle roots of that head. The entries are not yet compared with the index: `Ledger.isIntact` does that.
   */
  finish(): Promise<Ledger>;
  /** Deletes the files of an import that did not finish. */
  discard(): Promise<void>;
}

export interface FileCopies {
  /** Version of the files' format. Both sides of a copy need the same. */
  readonly format: number;
  /** Takes a checkpoint between two commits. */
  export(): Promise<FileExport>;
  /** `checkpoint` is untrusted. Throws Fault for a name that no checkpoint has, and when the disk has no room for the files. */
  import(checkpoint: Checkpoint): Promise<FileImport>;
}

export function bytesOf({ files }: Pick<Checkpoint, 'files'>): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
