/** Limits for the `metadata` of entities and groups, with OpenBao's words. */
import { utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { StringMap } from '../../../model/identity/alias.ts';
import { sameMap } from '../../../model/identity/entity.ts';

const PAIRS_MAX = 64;
/** Bytes, which the refusals call characters. */
const KEY_BYTES_MAX = 128;
const VALUE_BYTES_MAX = 512;
/** Letters of a text that a refusal shows. */
const SHOWN_MAX = 1024;

/**
 * The metadata that `what` has from now on: `given`, or `stored` without it. Refusal 400 beyond the limits. What is stored
 * may be given again, whatever it is: it can be older than the limits.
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

/** Megabytes are not encoded first: a text has at least a byte for each unit. */
function isLonger(text: string, bytesMax: number): boolean {
  return text.length > bytesMax || utf8(text).length > bytesMax;
}

function shown(text: string): string {
  return JSON.stringify(text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text);
}
