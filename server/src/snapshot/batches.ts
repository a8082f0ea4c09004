/**
 * Large files are read and written in batches of this size, because under load each file system call waits for a turn of the
 * event loop.
 */
import type { FileHandle } from 'node:fs/promises';

export const BATCH_BYTES: number = 4 * 1024 * 1024;

/** Writes `pieces` at the position of `file`, and yields the bytes of each batch when it is written. */
export async function* writeInBatches(
  file: FileHandle,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<number> {
  const batch: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    batch.push(piece);
    bytes += piece.length;
    if (bytes < BATCH_BYTES) continue;
    yield await writeWhole(file, batch.splice(0), bytes);
    bytes = 0;
  }
  if (bytes > 0) yield await writeWhole(file, batch, bytes);
}

/** Writes all of `batch`, whose total length is `bytes`, and returns `bytes`. */
export async function writeWhole(
  file: FileHandle,
  batch: readonly Uint8Array[],
  bytes: number,
): Promise<number> {
  const { bytesWritten } = await file.writev(batch);
  // On a disk that fills up, the write is partial. The next write reports the reason.
  if (bytesWritten < bytes) await file.appendFile(Buffer.concat(batch).subarray(bytesWritten));
  return bytes;
}
