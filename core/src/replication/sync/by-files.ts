/**
 * The secondary's end of the transport of a copy by files. It requests a bounded number of pieces ahead of its disk,
 * so the slowest of disk, network and bandwidth limit sets the pace.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { type Checkpoint, type FileCopies, PIECE_BYTES_MAX } from '../../storage/ledger/copy/by-files.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { FrameBuffers } from '../link/network.ts';
import type { SyncClient } from './client.ts';
import type { FileRequest } from './file-frames.ts';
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

/** The staged ledger, at the head of the primary's checkpoint. Undefined when the primary offers none. A failure leaves no files. */
export async function fetchCheckpoint(
  env: Env,
  options: FileCopyOptions,
  signal: Signal,
): Promise<Ledger | undefined> {
  const { copies, primary } = options;
  try {
    const { checkpoint } = await primary
      .ask({ kind: 'checkpoint-request', format: copies.format })
      .catch(interrupted);
    if (checkpoint === undefined) return undefined;
    const progress = (bytes: number, totalBytes: number) => {
      const total = checkpoint.entries;
      const done = Math.floor(total * (bytes / totalBytes));
      Object.assign(options.progress, { phase: 'sync', total, done, bytes, totalBytes });
    };
    const pieces = piecesOf(env, options, checkpoint, signal);
    const next = async () => (await pieces.next()).value ?? EMPTY;
    return await copies.import({ ...checkpoint, next }, { progress, signal });
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    if (error instanceof FileCopyInterrupted) throw error;
    throw new Fault(`the file copy failed, so the logical copy is used: ${messageOf(error)}`, error);
  }
}

async function* piecesOf(
  { timers }: Env,
  { primary, buffers, bytesPerSecond }: FileCopyOptions,
  { files }: Checkpoint,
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
  for (const file of files) {
    for (let left = file.bytes; left > 0; left -= bytesMax) {
      const bytes = Math.min(left, bytesMax);
      inFlight.push(request(primary, bytes));
      if (bytesPerSecond > 0) await timers.sleep((bytes * 1000) / bytesPerSecond, signal);
      if (inFlight.length === PIECES_IN_FLIGHT_MAX) yield* oldest(1);
    }
  }
  yield* oldest(inFlight.length);
}

function request(primary: FileCopyOptions['primary'], bytes: number): Promise<Bytes> {
  const requested = primary.ask({ kind: 'piece-request', bytes }).then(({ piece }) => {
    if (piece.length !== bytes) throw new MalformedFrame('a piece differs from the requested size');
    return piece;
  }, interrupted);
  // When an earlier piece fails, nobody waits for this one.
  requested.catch(() => undefined);
  return requested;
}

function interrupted(error: unknown): never {
  if (error instanceof MalformedFrame) throw error;
  throw new FileCopyInterrupted(`the file copy was interrupted: ${messageOf(error)}`, error);
}
