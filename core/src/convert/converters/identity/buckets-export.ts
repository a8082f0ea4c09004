/**
 * Packs exported entities, local aliases and groups into the 256 storage buckets of Vault or OpenBao (the target). The target
 * looks for an ID only in the bucket that its MD5 hash selects.
 */
import { type Bytes, utf8 } from '../../../base/bytes.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { encodeMessage } from '../../source/protobuf.ts';
import { BUCKET, BUCKET_FOLDERS } from './messages.ts';

type Packed = keyof typeof BUCKET_FOLDERS;

/** The default of the target's `max_entry_size`. It compresses a bucket, but random IDs do not shrink. */
const ENTRY_BYTES_MAX = 1 << 20;

/** The constants of RFC 1321, section 3.4. */
const SINES = Array.from({ length: 64 }, (_, step) => Math.floor(Math.abs(Math.sin(step + 1)) * 2 ** 32));
const SHIFTS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
const BLOCK_BYTES = 64;

/** Returns the storage key of the bucket that holds `id`. */
export function bucketKey(type: Packed, id: string): string {
  return BUCKET_FOLDERS[type] + firstByteOfMd5(utf8(id));
}

/**
 * Appends an encoded item to its bucket. `path` is that of the entity or group. Each appended part repeats the bucket's key, of
 * which protobuf keeps the last.
 */
export function pack(item: ExportItem, path: string, type: Packed, id: string, bytes: Bytes): void {
  const key = bucketKey(type, id);
  const message = { type: `type.googleapis.com/identity.${type}`, bytes };
  item.append(key, encodeMessage(BUCKET, { key, items: [{ id, message }] }));
  if (bytes.length > ENTRY_BYTES_MAX)
    item.report(
      'note',
      'it is larger than 1 MiB: raise max_entry_size on the target, or writes to it and to others in its storage bucket fail',
      path,
    );
}

/** MD5 only spreads the IDs. The crypto library does not offer it, and must refuse it in FIPS mode. */
function firstByteOfMd5(message: Bytes): number {
  const padded = new Uint8Array(Math.ceil((message.length + 9) / BLOCK_BYTES) * BLOCK_BYTES);
  const words = new DataView(padded.buffer);
  padded.set(message);
  padded[message.length] = 0x80;
  words.setUint32(padded.length - 8, message.length * 8, true);
  let state: readonly [number, number, number, number] = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
  for (let block = 0; block < padded.length; block += BLOCK_BYTES) {
    let [a, b, c, d] = state;
    for (let step = 0; step < SINES.length; step++) {
      const round = step >> 4;
      const mixed = [(b & c) | (~b & d), (b & d) | (c & ~d), b ^ c ^ d, c ^ (b | ~d)][round] ?? 0;
      const word = ([step, 5 * step + 1, 3 * step + 5, 7 * step][round] ?? 0) % 16;
      const sum = (a + mixed + (SINES[step] ?? 0) + words.getUint32(block + 4 * word, true)) | 0;
      const shift = SHIFTS[4 * round + (step % 4)] ?? 0;
      [a, b, c, d] = [d, (b + ((sum << shift) | (sum >>> (32 - shift)))) | 0, b, c];
    }
    state = [(state[0] + a) | 0, (state[1] + b) | 0, (state[2] + c) | 0, (state[3] + d) | 0];
  }
  return state[0] & 0xff;
}
