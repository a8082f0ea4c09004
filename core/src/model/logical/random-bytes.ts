/** The random-bytes operation that `sys/tools/random` and the transit engine share. */
import { toBase64, toHex } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Response } from './request.ts';

const BYTES_MAX = 128 * 1024;

/** The entropy sources that Vault accepts. Here they are all the same. */
const SOURCES: readonly string[] = ['', 'platform', 'seal', 'all'];

/** Parses a byte count from a path. Throws Refusal 400 with Go's message. */
export function byteCount(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) {
    throw badRequest(
      `error parsing url-set byte count: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`,
    );
  }
  return Number(text);
}

export function randomBytes(env: Env, bytes: number, source: string, format: string): Response {
  if (bytes < 1) throw badRequest("'bytes' cannot be less than 1");
  if (bytes > BYTES_MAX) throw badRequest(`'bytes' should be less than ${BYTES_MAX}`);
  if (format !== 'hex' && format !== 'base64') {
    throw badRequest(`unsupported encoding format ${JSON.stringify(format)}; must be "hex" or "base64"`);
  }
  if (!SOURCES.includes(source)) {
    throw badRequest(
      `unsupported entropy source ${JSON.stringify(source)}; must be "platform" or "seal", or "all"`,
    );
  }
  const drawn = env.entropy.bytes(bytes);
  return {
    data: { random_bytes: format === 'hex' ? toHex(drawn) : toBase64(drawn) },
    ...(source === 'seal' && {
      warnings: ['no seal/entropy augmentation available, using platform entropy source'],
    }),
  };
}

/** Like `randomBytes`, for a path segment that is either the source or the byte count. */
export function randomBytesBy(env: Env, sourceOrBytes: string, bytes: number, format: string): Response {
  return SOURCES.includes(sourceOrBytes)
    ? randomBytes(env, bytes, sourceOrBytes, format)
    : randomBytes(env, byteCount(sourceOrBytes), 'platform', format);
}
