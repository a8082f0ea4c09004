/**
 * Decompresses Vault's storage entries. Vault marks a compressed entry by its first byte. A random value such as a salt may begin
 * with the same bytes, so this is only for entries that hold JSON or a bucket of the identity store.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { unsnappy } from './snappy.ts';
import { Unconvertible } from './storage.ts';

/** Vault's entries have at most 1 MiB by default, and mount tables compress about tenfold. */
const UNPACKED_BYTES_MAX = 128 * 1024 * 1024;

/** Decompresses an entry. One without a compression marker is returned unchanged. */
export async function decompress(
  env: Pick<Env, 'libraries' | 'clock' | 'timers'>,
  bytes: Bytes,
): Promise<Bytes> {
  const packed = bytes.subarray(1);
  switch (String.fromCharCode(bytes[0] ?? 0)) {
    case 'G':
      return (await env.libraries.gunzip(packed, UNPACKED_BYTES_MAX)) ?? damaged('gzip');
    case 'S':
      return (await runPaced(unsnappy(packed, UNPACKED_BYTES_MAX), paceOf(env))) ?? damaged('Snappy');
    case 'L':
    case '4':
      // Vault writes LZW and LZ4 only where a request to sys/raw asks for them.
      throw new Unconvertible(
        'its entry is compressed with LZW or LZ4: write it again through sys/raw on the source server, with compression_type=gzip',
      );
    default:
      return bytes;
  }
}

function damaged(format: string): never {
  throw new Unconvertible(`its entry is not valid ${format}, or has over ${UNPACKED_BYTES_MAX >> 20} MiB`);
}
