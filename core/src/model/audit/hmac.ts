/**
 * Hashes the secret values of audit lines as `hmac-sha256:<hex>`, keyed with the device's salt, so that equal values can still be
 * recognized.
 */
import { utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { exactNumberText } from '../../base/json.ts';
import { quoted } from '../../base/json-text.ts';
import type { Steps } from '../../base/pace.ts';

/** Returns the function that hashes a value for the lines of the device with `salt`. */
export function auditHmac(crypto: Crypto, salt: string): (value: string) => string {
  const mac = crypto.textMac(utf8(salt));
  const ofNothing = mac('');
  return (value) => `hmac-sha256:${value === '' ? ofNothing : mac(value)}`;
}

export type Hashing = {
  /** Its results need no escaping in JSON. */
  readonly hmac: (text: string) => string;
  /** Like `hmac`, but yields in between, for strings of megabytes. */
  readonly longHmac: (text: string) => Steps<string>;
};

/** Returns the hash functions for the device with `salt`. */
export function hashingOf(crypto: Crypto, salt: string): Hashing {
  return {
    hmac: auditHmac(crypto, salt),
    *longHmac(text) {
      return `hmac-sha256:${yield* crypto.longTextMac(utf8(salt), text)}`;
    },
  };
}

/** Marks where a value was cut off: it ends a string, or is the last item of a list, or the last name of an object. */
export const CUT = '[truncated]';
/** The length at which a name is cut off. No text is cut off earlier. */
export const NAME_LENGTH_MAX = 4096;
/** A top-level field may use this much of the length that is left, so that a large one does not hide those after it. */
const FIELD_FRACTION = 3 / 4;

const LONG_TEXT_MIN: number = 64 * 1024;
/** Values that are hashed in one step: a millisecond or two. A string counts as one more for each 512 characters. */
const STEP_VALUES = 200;
const CHARACTERS_PER_VALUE = 512;

type Fields = Readonly<Record<string, unknown>>;

export type HashRules = {
  /** Undefined leaves every value in clear. */
  readonly hashing: Hashing | undefined;
  /** Keys whose strings, and lists of strings, stay in clear, as operators have configured for the mount. */
  readonly clear: readonly string[];
  /** Top-level fields of the document that are not hashed. */
  readonly shown: readonly string[];
  /**
   * Whether numbers in this top-level field are hashed too, as their decimal text. A client's number may be a PIN, whereas this
   * server's are counts.
   */
  readonly numbers: (field: string) => boolean;
  /** The length at which the JSON is cut off. That also bounds the number of hashes. */
  readonly lengthMax: number;
};

/** An object or a list that is being written. A list has no names: its items count as being at the list's own `key`. */
type Open = {
  readonly value: object;
  readonly names: readonly string[] | undefined;
  readonly length: number;
  readonly key: string;
  readonly outer: Open | undefined;
  at: number;
  separator: string;
};

function opened(value: object, key: string, outer: Open | undefined): Open {
  const names = Array.isArray(value) ? undefined : Object.keys(value);
  const { length } = names ?? (value as readonly unknown[]);
  return { value, names, length, key, outer, at: 0, separator: '' };
}

/** The JSON of `document` with its values hashed. Keys, booleans and null stay. */
export function* hashedJson(document: object, rules: HashRules): Steps<string> {
  const clear = rules.clear.length === 0 ? undefined : new Set(rules.clear);
  const { hashing } = rules;
  let done = '';
  let part = Array.isArray(document) ? '[' : '{';
  let seen = 0;
  let isClients = false;
  let fieldEnd = 0;
  for (let open: Open | undefined = opened(document, '', undefined); open !== undefined;) {
    const length = done.length + part.length;
    const isTop = open.outer === undefined;
    if (open.at === open.length || length >= (isTop ? rules.lengthMax : fieldEnd)) {
      if (open.at < open.length)
        part += `${open.separator}"${CUT}"${open.names === undefined ? '' : `:"${open.length - open.at} more"`}`;
      part += open.names === undefined ? ']' : '}';
      open = open.outer;
      continue;
    }
    const name: string | undefined = open.names?.[open.at];
    const key: string = name ?? open.key;
    const value: unknown = (open.value as Fields)[name ?? open.at];
    open.at += 1;
    if (value === undefined && name !== undefined) continue;
    part += name === undefined ? open.separator : `${open.separator}${quotedWithin(name, NAME_LENGTH_MAX)}:`;
    open.separator = ',';
    if (isTop) {
      isClients = rules.numbers(key);
      fieldEnd = length + Math.ceil((rules.lengthMax - length) * FIELD_FRACTION);
    }
    const valueText = textOf(value);
    if (valueText === undefined && typeof value === 'object' && value !== null) {
      open = opened(value, key, open);
      part += open.names === undefined ? '[' : '{';
    } else if (valueText === undefined) {
      part += JSON.stringify(value) ?? 'null';
    } else if (
      hashing === undefined ||
      clear?.has(key) ||
      (isTop && rules.shown.includes(key)) ||
      !(isClients || typeof value === 'string')
    ) {
      const room = Math.max(fieldEnd - length, NAME_LENGTH_MAX);
      part +=
        typeof value === 'string' || valueText.length > room
          ? quotedWithin(valueText, room)
          : JSON.stringify(value);
    } else {
      part += `"${valueText.length < LONG_TEXT_MIN ? hashing.hmac(valueText) : yield* hashing.longHmac(valueText)}"`;
    }
    seen += 1 + Math.floor(((valueText?.length ?? 0) + (name?.length ?? 0)) / CHARACTERS_PER_VALUE);
    if (seen < STEP_VALUES) continue;
    done += part;
    part = '';
    seen = 0;
    yield;
  }
  return done + part;
}

/** Quotes `text`, and cuts it off so that the result has about `lengthMax` characters at most. */
export function quotedWithin(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) {
    const whole = quoted(text);
    if (whole.length <= lengthMax + 2) return whole;
  }
  // Escapes may make a text six times as long.
  for (let length = lengthMax; ; length >>= 1) {
    const start = quoted(text.slice(0, length) + CUT);
    if (start.length <= lengthMax + CUT.length + 2) return start;
  }
}

/** The text of a string or a number; undefined for other values. */
function textOf(value: unknown): string | undefined {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : exactNumberText(value);
}
