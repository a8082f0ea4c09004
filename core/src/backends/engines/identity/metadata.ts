/** Limits for the `metadata` of entities and groups, with OpenBao's error messages. */
import { utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { StringMap } from '../../../model/identity/alias.ts';
import { sameMap } from '../../../model/identity/entity.ts';

const PAIRS_MAX = 64;
/** In bytes, although the error messages say characters. */
const KEY_BYTES_MAX = 128;
const VALUE_BYTES_MAX = 512;
/** The number of characters of a value that an error shows. */
const SHOWN_MAX = 1024;

/**
 * Returns the new metadata of `what`: `given`, or else `stored`. Throws Refusal 400 beyond the limits. Stored metadata may always
 * be written again, since it can predate the limits.
 */
export function checkedMetadata(
  what: 'entity' | 'group',
  given: StringMap | undefined,
  stored: StringMap | null,
): StringMap | null {
  if (given === undefined || sameMap(given, stored ?? {})) return given ?? stored;
  const pairs = Object.entries(given);
  if (pairs.length > PAIRS_MAX) {
    throw badRequest(
      `invalid ${what} metadata: metadata cannot contain more than ${PAIRS_MAX} key/value pairs`,
    );
  }
  for (const [key, value] of pairs) {
    const fault = faultOf(key, value);
    if (fault === undefined) continue;
    const pair = `(${shown(key)}, ${shown(value)})`;
    throw badRequest(`invalid ${what} metadata: failed to load metadata pair ${pair}: ${fault}`);
  }
  return given;
}

function faultOf(key: string, value: string): string | undefined {
  if (key === '') return 'key cannot be blank';
  if (isLonger(key, KEY_BYTES_MAX)) return `key is too long (limit: ${KEY_BYTES_MAX} characters)`;
  if (isLonger(value, VALUE_BYTES_MAX)) return `value is too long (limit: ${VALUE_BYTES_MAX} characters)`;
  return undefined;
}

/** Avoids encoding megabytes: a string has at least one byte per code unit. */
function isLonger(text: string, bytesMax: number): boolean {
  return text.length > bytesMax || utf8(text).length > bytesMax;
}

function shown(text: string): string {
  return JSON.stringify(text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text);
}
