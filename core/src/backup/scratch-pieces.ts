/** Reads a part of a scratch file without holding it in memory, or blocking other requests. */
import type { Bytes } from '../base/bytes.ts';
import type { Pace } from '../base/pace.ts';
import type { ScratchFile } from './deps.ts';

const PIECE_BYTES = 256 * 1024;

/** Yields the bytes from the offset `from` up to `to`. `reading` is called with the offset of each piece, and may throw. */
export async function* piecesOf(
  file: ScratchFile,
  [from, to]: readonly [number, number],
  pace: Pace,
  reading?: (offset: number) => void,
): AsyncGenerator<Bytes> {
  for (let at = from; at < to; at += PIECE_BYTES) {
    reading?.(at);
    yield file.read(at, Math.min(PIECE_BYTES, to - at));
    await pace();
  }
}
