/** Computes the codes of RFC 6238, for the TOTP engine and for login MFA. A period is the number of a time step since 1970. */
import { assert } from '../../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { equalConstantTime, fromBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { HASHES, type Key } from './key.ts';

type Generator = Omit<Key, 'issuer' | 'accountName'>;

const TYPED_LENGTH_MAX = 64;

export function currentPeriod({ clock }: Env, { periodSeconds }: Generator): number {
  return Math.floor(clock.now() / 1000 / periodSeconds);
}

/**
 * Returns the periods within the skew whose code matches `code`. Spaces are ignored, because apps show "123 456". Callers record
 * the period as used, not the text, so no other spelling makes a code valid twice.
 */
export async function matchingPeriods(env: Env, key: Generator, code: string): Promise<readonly number[]> {
  const typed = utf8(code.slice(0, TYPED_LENGTH_MAX).replace(/\s/g, ''));
  const period = currentPeriod(env, key);
  const matching: number[] = [];
  for (let at = Math.max(0, period - key.skew); at <= period + key.skew; at++) {
    if (equalConstantTime(typed, utf8(await codeOf(env, key, at)))) matching.push(at);
  }
  return matching;
}

/** Computes the code of a period. The last four bits of the HMAC select where 31 bits of it are read (RFC 4226, section 5.3). */
export async function codeOf(
  env: Env,
  { secret, algorithm, digits }: Generator,
  period: number,
): Promise<string> {
  const key = fromBase64(secret);
  assert(key !== undefined, 'a stored key is base64');
  const message = new BinaryWriter(8).uint64(period).finish();
  const [mac] = await env.crypto.ciphers.run([{ kind: 'hmac', hash: HASHES[algorithm], key, message }]);
  assert(mac !== undefined, 'every message has an HMAC');
  const number = new BinaryReader(mac.subarray((mac.at(-1) ?? 0) & 15)).uint32() & 0x7fff_ffff;
  return String(number % 10 ** digits).padStart(digits, '0');
}
