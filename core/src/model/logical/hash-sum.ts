/** The hash operation that `sys/tools/hash` and the transit engine share. */
import { toBase64, toHex } from '../../base/bytes.ts';
import type { DigestAlgorithm } from '../../base/crypto.ts';
import type { Env } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import { illegalBase64, strictBase64 } from '../../base/strict-base64.ts';
import type { Response } from './request.ts';

const ALGORITHMS: ReadonlyMap<string, DigestAlgorithm> = new Map(
  (
    [
      'sha2-224',
      'sha2-256',
      'sha2-384',
      'sha2-512',
      'sha3-224',
      'sha3-256',
      'sha3-384',
      'sha3-512',
    ] as const satisfies readonly DigestAlgorithm[]
  ).map((name) => [name, name]),
);

/** Hashes base64 `input`. Throws Refusal 400 for invalid base64, and for an unknown algorithm or format. */
export function hashSum(env: Env, name: string, input: string, format: string): Response {
  const bytes = strictBase64(input);
  if (typeof bytes === 'number') {
    throw badRequest(`unable to decode input as base64: ${illegalBase64(bytes)}`);
  }
  if (format !== 'hex' && format !== 'base64') {
    throw badRequest(`unsupported encoding format ${format}; must be "hex" or "base64"`);
  }
  const algorithm = ALGORITHMS.get(name);
  if (algorithm === undefined) throw badRequest(`unsupported algorithm ${name}`);
  const sum = env.crypto.digest(algorithm, bytes);
  return { data: { sum: format === 'hex' ? toHex(sum) : toBase64(sum) } };
}
