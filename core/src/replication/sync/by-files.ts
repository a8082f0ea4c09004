/**
 * The secondary's side of an initial sync that copies the primary's storage files from a checkpoint, instead of copying entries
 * one by one ("by rows"). It requests a bounded number of pieces ahead of its disk, so the slowest of disk, network and bandwidth
 * limit sets the pace.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import { FOREVER, Wakeup } from '../../base/wakeup.ts';
import {
  bytesOf,
  type Checkpoint,
  type FileCopies,
  PIECE_BYTES_MAX,
} from '../../storage/ledger/copy/by-files.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { FrameBuffers } from '../link/network.ts';
import type { SyncClient } from './client.ts';
import { type Disks, mustHaveSpace, SyncTooLarge } from './disk-space.ts';
import type { FileRequest } from './file-frames.ts';
import type { SyncProgress } from './progress.ts';

/** 16 MiB in flight fill 1 Gbit/s at a round trip of 130 ms. */
const PIECES_IN_FLIGHT_MAX = 16;
const PIECE_BYTES_MIN = 64 * 1024;
/** A copy starts again if the primary no longer has its checkpoint. Three starts are still faster than one copy by rows. */
const STARTS_MAX = 3;

export type FileCopyOptions = {
  readonly copies: FileCopies;
  readonly primary: SyncClient<FileRequest['kind']>;
  /** The buffers of the connection to the primary. */
  readonly buffers: FrameBuffers | undefined;
  /** The other Raft nodes take the same files before the swap. */
  readonly disks: Disks;
  readonly progress: SyncProgress;
  /** The throttle; 0 is unlimited. */
  readonly bytesPerSecond: number;
};

/** The connection ended, as it does when the primary's active node changes. The next one may continue the copy. */
class FileCopyInterrupted extends Fault {}

/** What one connection supplies to the copy, and how it interrupts its attempt. */
type Supply = {
  readonly pieces: AsyncGenerator<Bytes, undefined>;
  readonly progress: SyncProgress;
  interrupted(error: FileCopyInterrupted): void;
};

/** One initial sync's copy by files. Between two connections the import waits for its next piece. */
export class FileCopy {
  readonly #env: Env;
  readonly #supplied: Wakeup;
  #startsLeft = STARTS_MAX;
  #supply: Supply | undefined;
  #running:
    | { readonly name: string | undefined; readonly scope: Scope; readonly imported: Promise<Ledger> }
    | undefined;
  /** Bytes that the running import has consumed. */
  #offset = 0;

  constructor(env: Env) {
    this.#env = env;
    this.#supplied = new Wakeup(env.timers);
  }

  /**
   * Runs the copy, and returns the staged ledger at the head of the primary's checkpoint. Undefined when the copy by rows has to
   * be used.
   */
  async run(options: FileCopyOptions, signal: Signal): Promise<Ledger | undefined> {
    try {
      return await this.#run(options, signal);
    } catch (error) {
      const mayRetry = error instanceof FileCopyInterrupted || error instanceof SyncTooLarge;
      if (mayRetry && !signal.aborted) throw error;
      this.#startsLeft = 0;
      await this.abandon();
      if (signal.aborted) throw signal.reason;
      throw new Fault(`the file copy failed, so the logical copy is used: ${messageOf(error)}`, error);
    }
  }

  /** Deletes the files of an interrupted copy. */
  async abandon(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.scope.end();
    await running?.imported.catch(() => undefined);
  }

  async #run(options: FileCopyOptions, signal: Signal): Promise<Ledger | undefined> {
    const { copies, primary, progress } = options;
    const resume = this.#running?.name ? { name: this.#running.name, offset: this.#offset } : undefined;
    if (resume === undefined && !(await this.#mayStart())) return undefined;
    const { checkpoint, name } = await primary
      .request({ kind: 'checkpoint-request', format: copies.format, resume })
      .catch(interrupted);
    const isLost = resume !== undefined && name !== resume.name;
    if ((isLost && !(await this.#mayStart())) || checkpoint === undefined) {
      this.#startsLeft = 0;
      return undefined;
    }
    if (this.#running === undefined)
      await mustHaveSpace(options.disks, bytesOf(checkpoint)).catch((error: unknown) => {
        // A copy that has not begun uses up no start.
        this.#startsLeft += 1;
        throw error;
      });
    const pieces = piecesOf(this.#env, options, checkpoint, this.#offset, signal);
    const interruption = new Promise<never>((_, reject) => {
      this.#supply = { pieces, progress, interrupted: reject };
    });
    this.#running ??= this.#start(copies, checkpoint, name, signal);
    this.#supplied.wake();
    const staged = await Promise.race([this.#running.imported, interruption]);
    this.#startsLeft = 0;
    await this.abandon();
    // A request beyond the end releases the checkpoint. Otherwise its timeout does.
    await primary.request({ kind: 'piece-request', bytes: 1 }).catch(() => undefined);
    return staged;
  }

  async #mayStart(): Promise<boolean> {
    await this.abandon();
    this.#offset = 0;
    return this.#startsLeft-- > 0;
  }

  #start(copies: FileCopies, checkpoint: Checkpoint, name: string | undefined, parent: Signal) {
    const scope = createScope(parent);
    const { signal } = scope;
    const progress = (bytes: number, totalBytes: number) => {
      const total = checkpoint.entries;
      const done = Math.floor(total * (bytes / totalBytes));
      Object.assign(this.#supply?.progress ?? {}, { phase: 'sync', total, done, bytes, totalBytes });
    };
    const imported = copies.import({ ...checkpoint, next: () => this.#next(signal) }, { progress, signal });
    return { name, scope, imported };
  }

  async #next(signal: Signal): Promise<Bytes> {
    for (;;) {
      await this.#supplied.until(() => this.#supply !== undefined, FOREVER, signal);
      const supply = this.#supply;
      try {
        const piece = (await supply?.pieces.next())?.value ?? EMPTY;
        this.#offset += piece.length;
        return piece;
      } catch (error) {
        if (!(error instanceof FileCopyInterrupted)) throw error;
        this.#supply = undefined;
        supply?.interrupted(error);
      }
    }
  }
}

async function* piecesOf(
  { timers }: Env,
  { primary, buffers, bytesPerSecond }: FileCopyOptions,
  { files }: Checkpoint,
  offset: number,
  signal: Signal,
): AsyncGenerator<Bytes, undefined> {
  const inFlight: Promise<Bytes>[] = [];
  async function* oldest(count: number): AsyncGenerator<Bytes> {
    for await (const piece of inFlight.splice(0, count)) {
      yield piece;
      buffers?.recycle(piece);
    }
  }
  // Under a bandwidth limit, what is in flight is at most a second's worth.
  const bytesMax = Math.min(
    Math.ceil(bytesPerSecond / PIECES_IN_FLIGHT_MAX) || PIECE_BYTES_MAX,
    PIECE_BYTES_MAX,
  );
  let [position, end] = [offset, 0];
  for (const file of files) {
    for (end += file.bytes; position < end;) {
      // An interruption loses the piece in transit, so pieces are large only on a connection that has already transferred a lot.
      const rampedBytes = Math.max(PIECE_BYTES_MIN, Math.floor((position - offset) / 2));
      const bytes = Math.min(end - position, bytesMax, rampedBytes);
      position += bytes;
      inFlight.push(request(primary, bytes));
      if (bytesPerSecond > 0) await timers.sleep((bytes * 1000) / bytesPerSecond, signal);
      if (inFlight.length === PIECES_IN_FLIGHT_MAX) yield* oldest(1);
    }
  }
  yield* oldest(inFlight.length);
}

function request(primary: FileCopyOptions['primary'], bytes: number): Promise<Bytes> {
  const requested = primary.request({ kind: 'piece-request', bytes }).then(({ piece }) => {
    if (piece.length !== bytes) throw new MalformedFrame('a piece differs from the requested size');
    return piece;
  }, interrupted);
  // When an earlier piece fails, nothing awaits this one.
  requested.catch(() => undefined);
  return requested;
}

function interrupted(error: unknown): never {
  if (error instanceof MalformedFrame) throw error;
  throw new FileCopyInterrupted(`the file copy was interrupted: ${messageOf(error)}`, error);
}
