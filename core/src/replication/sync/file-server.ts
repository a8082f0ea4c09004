/**
 * The primary's end of the transport of a copy by files. A connection gets one checkpoint and each of its bytes once, and one
 * piece is in memory at a time (R20). A checkpoint keeps replaced files on the disk, so one that nobody reads is released.
 */
import { messageOf } from '@holdfast/api/values';
import type { Clock, Log } from '../../base/env.ts';
import {
  bytesOf,
  type Checkpoint,
  type FileCopies,
  type FileExport,
} from '../../storage/ledger/copy/by-files.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { CheckpointRequest, FileResponse, PieceRequest } from './file-frames.ts';

/** A secondary asks for a piece at least once a second, unless its disk stalls. */
const IDLE_MS_MAX = 60_000;

type State =
  | { readonly kind: 'unused' }
  | { readonly kind: 'preparing' }
  | { readonly kind: 'exporting'; readonly files: FileExport; readonly lastRequest: number }
  | { readonly kind: 'released' };

export type FileServerDeps = {
  readonly clock: Clock;
  readonly log: Log;
  /** Undefined for a storage engine without files. */
  readonly copies: FileCopies | undefined;
  /** ID of the secondary, for the log. */
  readonly secondary: string;
};

export class FileServer {
  readonly #deps: FileServerDeps;
  #state: State = { kind: 'unused' };

  constructor(deps: FileServerDeps) {
    this.#deps = deps;
  }

  /** It may wait for a rewrite of the index pages, and so take longer than a connection may be silent. */
  async checkpoint({ id, format }: CheckpointRequest): Promise<FileResponse> {
    if (this.#state.kind !== 'unused') throw new MalformedFrame('requested a second checkpoint');
    const preparing: State = { kind: 'preparing' };
    this.#state = preparing;
    const files = await this.#export(format);
    const isWanted = this.#state === preparing;
    this.#state = files === undefined ? { kind: 'released' } : this.#exporting(files);
    if (!isWanted) await this.release();
    return { kind: 'checkpoint-answer', id, checkpoint: files };
  }

  /** Calls do not overlap. Throws Fault when a file cannot be read. */
  async piece({ id, bytes }: PieceRequest): Promise<FileResponse> {
    const state = this.#state;
    if (state.kind !== 'exporting') throw new MalformedFrame('requested a piece without a checkpoint');
    this.#state = this.#exporting(state.files);
    return { kind: 'piece-answer', id, piece: await state.files.next(bytes) };
  }

  async releaseIfIdle(): Promise<void> {
    const state = this.#state;
    if (state.kind === 'exporting' && this.#deps.clock.monotonic() - state.lastRequest > IDLE_MS_MAX)
      await this.release();
  }

  /** Never rejects. */
  async release(): Promise<void> {
    const state = this.#state;
    this.#state = { kind: 'released' };
    if (state.kind !== 'exporting') return;
    await state.files.release().catch((error: unknown) => {
      this.#deps.log.write('warn', 'could not delete a checkpoint; the next start retries', {
        error: messageOf(error),
      });
    });
  }

  #exporting(files: FileExport): State {
    return { kind: 'exporting', files, lastRequest: this.#deps.clock.monotonic() };
  }

  async #export(format: number): Promise<(Checkpoint & FileExport) | undefined> {
    const { log, copies, secondary } = this.#deps;
    if (copies?.format !== format) return undefined;
    try {
      const checkpoint = await copies.export();
      log.write('info', 'sending a checkpoint to a secondary', {
        secondary,
        index: checkpoint.head.index,
        bytes: bytesOf(checkpoint),
      });
      return checkpoint;
    } catch (error) {
      log.write('warn', 'could not take a checkpoint; the secondary uses the logical copy', {
        secondary,
        error: messageOf(error),
      });
      return undefined;
    }
  }
}
