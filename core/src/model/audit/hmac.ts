/**
 * Hashes the secret values of audit lines as `hmac-sha256:<hex>`, keyed with the device's salt, so that equal values can still be
 * recognized.
 */
import { utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { exactNumberText } from '../../base/json.ts';
import { jsonText, quoted } from '../../base/json-text.ts';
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

const LONG_TEXT_MIN: number = 64 * 1024;
/** Values that are hashed in one step: a millisecond or two. A string counts as one more for each 512 characters. */
const STEP_VALUES = 200;
const CHARACTERS_PER_VALUE = 512;

type Fields = Readonly<Record<string, unknown>>;

export type HashRules = Hashing & {
  /** Keys whose strings, and lists of strings, stay in clear, as operators have configured for the mount. */
  readonly clear: readonly string[];
  /** Top-level fields of the document that are not hashed. */
  readonly shown: readonly string[];
  /**
   * Whether numbers in this top-level field are hashed too, as their decimal text. A client's number may be a PIN, whereas this
   * server's are counts.
   */
  readonly numbers: (field: string) => boolean;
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
export function* hashedJson(document: Fields, rules: HashRules): Steps<string> {
  const clear = rules.clear.length === 0 ? undefined : new Set(rules.clear);
  let done = '';
  let parts = ['{'];
  let seen = 0;
  let isClients = false;
  for (let open: Open | undefined = opened(document, '', undefined); open !== undefined;) {
    if (open.at === open.length) {
      parts.push(open.names === undefined ? ']' : '}');
      open = open.outer;
      continue;
    }
    const name: string | undefined = open.names?.[open.at];
    const key: string = name ?? open.key;
    const value: unknown = (open.value as Fields)[name ?? open.at];
    open.at += 1;
    if (value === undefined && name !== undefined) continue;
    parts.push(name === undefined ? open.separator : `${open.separator}${quoted(name)}:`);
    open.separator = ',';
    if (open.outer === undefined) isClients = rules.numbers(key);
    const isShown = open.outer === undefined && rules.shown.includes(key);
    const valueText = textOf(value);
    if (isShown || (valueText !== undefined && clear?.has(key))) {
      parts.push(yield* jsonText(value));
    } else if (valueText !== undefined && (isClients || typeof value === 'string')) {
      parts.push(
        `"${valueText.length < LONG_TEXT_MIN ? rules.hmac(valueText) : yield* rules.longHmac(valueText)}"`,
      );
    } else if (valueText === undefined && typeof value === 'object' && value !== null) {
      open = opened(value, key, open);
      parts.push(open.names === undefined ? '[' : '{');
    } else {
      parts.push(JSON.stringify(value) ?? 'null');
    }
    seen += 1 + Math.floor(((valueText?.length ?? 0) + (name?.length ?? 0)) / CHARACTERS_PER_VALUE);
    if (seen < STEP_VALUES) continue;
    done += parts.join('');
    parts = [];
    seen = 0;
    yield;
  }
  return done + parts.join('');
}

/** The text of a string or a number; undefined for other values. */
function textOf(value: unknown): string | undefined {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : exactNumberText(value);
}
