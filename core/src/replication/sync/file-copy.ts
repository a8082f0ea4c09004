/**
 * The secondary's side of a file copy: fetches the files of the primary's checkpoint into a staged ledger. It requests a
 * bounded number of pieces ahead of its disk, so the slowest of disk, network and bandwidth limit sets the pace.
 */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import {
  bytesOf,
  type Checkpoint,
  type FileCopies,
  type FileImport,
} from '../../storage/ledger/copy/by-files.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { FrameBuffers } from '../link/network.ts';
import type { SyncClient } from './client.ts';
import { type FileRequest, PIECE_BYTES_MAX } from './file-frames.ts';
import type { SyncProgress } from './progress.ts';

/** 16 MiB in flight fill 1 Gbit/s at a round trip of 130 ms. */
const PIECES_IN_FLIGHT_MAX = 16;

export type FileCopyOptions = {
  readonly copies: FileCopies;
  readonly primary: SyncClient<FileRequest['kind']>;
  /** Of the connection to the primary. */
  readonly buffers: FrameBuffers | undefined;
  readonly progress: SyncProgress;
  /** The throttle; 0 is unlimited. */
  readonly bytesPerSecond: number;
};

/** The connection ended, as it does when the primary's active node changes. Another file copy may succeed. */
export class FileCopyInterrupted extends Fault {}

export class FileCopy {
  readonly #env: Env;
  readonly #options: FileCopyOptions;
  readonly #signal: Signal;

  constructor(env: Env, options: FileCopyOptions, signal: Signal) {
    this.#env = env;
    this.#options = options;
    this.#signal = signal;
  }

  /** The staged ledger, at the head of the checkpoint. Undefined when the primary offers no checkpoint. A failure leaves no files. */
  async run(): Promise<Ledger | undefined> {
    const { copies, primary } = this.#options;
    let files: FileImport | undefined;
    try {
      const { checkpoint } = await primary
        .ask({ kind: 'checkpoint-request', format: copies.format })
        .catch(interrupted);
      if (checkpoint === undefined) return undefined;
      files = await copies.import(checkpoint);
      await this.#transfer(checkpoint, files);
      return await files.finish();
    } catch (error) {
      await files?.discard();
      if (this.#signal.aborted) throw this.#signal.reason;
      if (error instanceof FileCopyInterrupted) throw error;
      throw new Fault(`the file copy failed, so the logical copy is used: ${messageOf(error)}`, error);
    }
  }

  async #transfer(checkpoint: Checkpoint, files: FileImport): Promise<void> {
    const { buffers, progress, bytesPerSecond } = this.#options;
    const totalBytes = bytesOf(checkpoint);
    Object.assign(progress, { phase: 'sync', total: checkpoint.entries, totalBytes });
    const inFlight: Promise<Bytes>[] = [];
    const store = async (pieces: readonly Promise<Bytes>[]) => {
      for (const requested of pieces) {
        const piece = await requested;
        await files.append(piece);
        buffers?.recycle(piece);
        progress.bytes += piece.length;
        progress.done = Math.floor(checkpoint.entries * (progress.bytes / totalBytes));
      }
    };
    // Under a bandwidth limit, what is in flight is at most a second's worth.
    const pieceBytes = Math.min(
      Math.ceil(bytesPerSecond / PIECES_IN_FLIGHT_MAX) || PIECE_BYTES_MAX,
      PIECE_BYTES_MAX,
    );
    for (const bytes of pieceSizes(checkpoint, pieceBytes)) {
      inFlight.push(this.#request(bytes));
      if (bytesPerSecond > 0) await this.#env.timers.sleep((bytes * 1000) / bytesPerSecond, this.#signal);
      if (inFlight.length === PIECES_IN_FLIGHT_MAX) await store(inFlight.splice(0, 1));
    }
    await store(inFlight);
  }

  #request(bytes: number): Promise<Bytes> {
    const requested = this.#options.primary.ask({ kind: 'piece-request', bytes }).then(({ piece }) => {
      if (piece.length !== bytes) throw new MalformedFrame('a piece differs from the requested size');
      return piece;
    }, interrupted);
    // When an earlier piece fails, nobody waits for this one.
    requested.catch(() => undefined);
    return requested;
  }
}

function interrupted(error: unknown): never {
  if (error instanceof MalformedFrame) throw error;
  throw new FileCopyInterrupted(`the file copy was interrupted: ${messageOf(error)}`, error);
}

function* pieceSizes({ files }: Checkpoint, bytesMax: number): Generator<number> {
  for (const { bytes } of files) {
    for (let left = bytes; left > 0; left -= bytesMax) yield Math.min(left, bytesMax);
  }
}
