/**
 * File-level copy: one embedded store hard-links the files of a generation (one complete copy of the data), and another creates a
 * new generation from them.
 *
 *   files/sender.ts  →  a transport  →  files/receiver.ts
 *
 *                  which files                  transport
 *   DR secondary   files/dr-checkpoint.ts       replication/sync/file-server.ts and by-files.ts
 *   Raft member    files/member-generation.ts   server/src/raft/log/copy-channel.ts
 *
 * No entry is read on the way. `isIntact` compares the entries of either copy with its Merkle index afterwards.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import type { FileSize } from '../../engine/volume.ts';
import type { Head, Ledger } from '../ledger.ts';

/** Checksumming and encrypting one piece holds up other requests for about 2 ms. */
export const PIECE_BYTES_MAX: number = 1024 * 1024;

/** The contents of a list of files, streamed once and in order, on either side of a transport. Calls must not overlap. */
export type FileStream = {
  readonly files: readonly FileSize[];
  /** The next piece, which never spans two files. It is valid until the next call. */
  next(): Promise<Bytes>;
};

/** A stream that keeps its files, and their disk space, on the sender until it is released. */
export type HeldFiles = FileStream & { release(): Promise<void> };

/** On the sender, a piece has `bytesMax` bytes, or fewer at the end of a file. It is empty after the last file. */
export type FileExport = HeldFiles & { next(bytesMax: number): Promise<Bytes> };

export type ResumableExport = FileExport & {
  /** Continues after `offset` bytes of all files. False if those were not read yet, or the next ones are no longer held. */
  rewind(offset: number): Promise<boolean>;
};

/** Options of a receive. `progress` is called with 0 bytes when the list of files is accepted, and then with the bytes so far. */
export type ReceiveOptions = { progress(bytes: number, totalBytes: number): void; readonly signal: Signal };

/** The replicated entries and their Merkle index, exactly as they are at `head`, a WAL position with its Merkle roots. */
export type Checkpoint = {
  readonly head: Head;
  /** How many entries it holds, for progress only. */
  readonly entries: number;
  readonly files: readonly FileSize[];
};

/** The interface of the file-level copy that replication uses. */
export interface FileCopies {
  /** Version of the files' format. Both sides of a copy need the same. */
  readonly format: number;
  export(): Promise<Checkpoint & ResumableExport>;
  /**
   * Receives the files into a staged ledger, a copy beside the current data that is not in use yet. Throws Divergence unless the
   * index has the Merkle roots of the checkpoint's head.
   */
  import(checkpoint: Checkpoint & FileStream, receiving: ReceiveOptions): Promise<Ledger>;
}

export function bytesOf({ files }: Pick<FileStream, 'files'>): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
