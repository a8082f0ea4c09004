/**
 * The transport of a file-level copy between members, on one connection. The receiver sends a request. The sender responds with
 * the list of files, then with their bytes in frames that never span two files. An empty frame is a heartbeat from a sender that
 * is still working.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, EMPTY, text, utf8 } from '@holdfast/core/base/bytes';
import type { Signal, Timers } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope, withDeadline } from '@holdfast/core/base/scope';
import type { Connection } from '@holdfast/core/replication/link/network';
import type { FileExport, HeldFiles } from '@holdfast/core/storage/ledger/copy/by-files';

const HEARTBEAT_MS = 2000;
/** How long a sender may be silent, ms. */
const SILENCE_MS_MAX = 20_000;
/** How long either side waits for the other's disk, ms. An export may wait for a compaction. */
const DISK_MS_MAX: number = 5 * 60_000;

export type CopyChannel = {
  readonly connection: Connection;
  readonly timers: Timers;
  /** `performance_multiplier`. */
  readonly multiplier: number;
};

/**
 * A request for a copy of the store. With `swapId`, it asks for the files that are staged to replace all data, instead of the
 * current ones.
 */
type Request = { readonly swapId?: string | undefined };
type Offer = Pick<HeldFiles, 'files'> | { readonly refusal: string };

/** Serves one copy request. However it ends, the connection is closed and the export released. */
export async function sendCopy(
  { connection, timers, multiplier }: CopyChannel,
  exportCopy: (swapId: string | undefined) => Promise<FileExport>,
): Promise<void> {
  const inTime = <T>(work: Promise<T>) =>
    withDeadline(timers, DISK_MS_MAX * multiplier, 'the receiver has stalled', () => work);
  const heartbeats = createScope();
  heartbeats.run(
    async (signal) => {
      for (;;) {
        await timers.sleep(HEARTBEAT_MS, signal);
        await connection.send(EMPTY);
      }
    },
    () => connection.close(),
  );
  let copy: FileExport | undefined;
  try {
    const frame = await inTime(connection.receive());
    if (frame === undefined) return;
    let offer: Offer;
    try {
      copy = await exportCopy(parse<Request>(frame).swapId);
      offer = { files: copy.files };
    } catch (error) {
      offer = { refusal: messageOf(error) };
    }
    await inTime(connection.send(utf8(JSON.stringify(offer))));
    for (let piece = await copy?.next(); piece?.length; piece = await copy?.next()) {
      // The socket may still hold a frame when the export reuses its buffer.
      const own = connection.buffers?.take(piece.length) ?? new Uint8Array(piece.length);
      own.set(piece);
      await inTime(connection.send(own));
    }
    void heartbeats.end();
    // Closing first would discard the bytes in flight. The receiver reports whether it has them all.
    await inTime(connection.receive()).catch(() => undefined);
  } finally {
    connection.close();
    await heartbeats.end();
    await copy?.release();
  }
}

/** Requests a copy, and takes ownership of the connection. */
export async function requestCopy(
  channel: CopyChannel,
  swapId: string | undefined,
  signal: Signal,
): Promise<HeldFiles> {
  const { connection } = channel;
  const release = async () => {
    signal.removeEventListener('abort', release);
    connection.close();
  };
  signal.addEventListener('abort', release);
  try {
    if (signal.aborted) throw new Fault('the copy was cancelled');
    await connection.send(utf8(JSON.stringify({ swapId } satisfies Request)));
    const offer = parse<Offer>(await nextFrame(channel));
    if ('refusal' in offer) throw new Fault(`the node cannot send a copy: ${offer.refusal}`);
    let piece = EMPTY;
    const next = async () => {
      connection.buffers?.recycle(piece);
      piece = await nextFrame(channel);
      return piece;
    };
    return { files: offer.files, next, release };
  } catch (error) {
    await release();
    throw error;
  }
}

async function nextFrame({ connection, timers, multiplier }: CopyChannel): Promise<Bytes> {
  const stalled = 'the node that sends the copy has stalled';
  for (let waitedMs = 0; waitedMs < DISK_MS_MAX * multiplier; waitedMs += HEARTBEAT_MS) {
    const frame = await withDeadline(timers, SILENCE_MS_MAX * multiplier, stalled, () =>
      connection.receive(),
    );
    if (frame === undefined) throw new Fault('the connection was closed before the end of the copy');
    if (frame.length > 0) return frame;
  }
  throw new Fault(stalled);
}

function parse<T>(frame: Bytes): T {
  try {
    return JSON.parse(text(frame));
  } catch {
    throw new Fault('malformed message on the copy channel');
  }
}
