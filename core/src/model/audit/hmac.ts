/** Hides what audit lines must not show, in a way that can be compared: `hmac-sha256:<hex>` under a device's salt. */
import { utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { exactNumberText } from '../../base/json.ts';
import { jsonText, quoted } from '../../base/json-text.ts';
import type { Steps } from '../../base/pace.ts';

/** The text that stands for `value` in the lines of the device with `salt`. */
export function auditHmac(crypto: Crypto, salt: string): (value: string) => string {
  const mac = crypto.textMac(utf8(salt));
  const ofNothing = mac('');
  return (value) => `hmac-sha256:${value === '' ? ofNothing : mac(value)}`;
}

export type Hashing = {
  /** Its texts need no escape in JSON. */
  readonly hmac: (text: string) => string;
  /** The same in steps, for texts of megabytes. */
  readonly longHmac: (text: string) => Steps<string>;
};

export function hashingOf(crypto: Crypto, salt: string): Hashing {
  return {
    hmac: auditHmac(crypto, salt),
    *longHmac(text) {
      return `hmac-sha256:${yield* crypto.longTextMac(utf8(salt), text)}`;
    },
  };
}

const LONG_TEXT_MIN: number = 64 * 1024;
/** Values that are hashed in one step: a millisecond or two. A text counts for one more with each 512 letters. */
const STEP_VALUES = 200;
const LETTERS_PER_VALUE = 512;

type Members = Readonly<Record<string, unknown>>;

export type HashRules = Hashing & {
  /** Keys at which texts, and lists of texts, stay in clear: what operators chose for the mount. */
  readonly clear: readonly string[];
  /** Members of the document itself that stay as they are. */
  readonly shown: readonly string[];
  /**
   * Whether numbers in this member of the document are hashed too, by their letters: those of a client may be a PIN, those
   * of this server are counts.
   */
  readonly numbers: (member: string) => boolean;
};

/** An object or a list that is being written. A list has no names: its items stand at the list's own `key`. */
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
export function* hashedJson(document: Members, rules: HashRules): Steps<string> {
  const clear = rules.clear.length === 0 ? undefined : new Set(rules.clear);
  let done = '';
  let parts = ['{'];
  let seen = 0;
  let isClients = false;
  for (let open: Open | undefined = opened(document, '', undefined); open !== undefined; ) {
    if (open.at === open.length) {
      parts.push(open.names === undefined ? ']' : '}');
      open = open.outer;
      continue;
    }
    const name: string | undefined = open.names?.[open.at];
    const key: string = name ?? open.key;
    const value: unknown = (open.value as Members)[name ?? open.at];
    open.at += 1;
    if (value === undefined && name !== undefined) continue;
    parts.push(name === undefined ? open.separator : `${open.separator}${quoted(name)}:`);
    open.separator = ',';
    if (open.outer === undefined) isClients = rules.numbers(key);
    const isShown = open.outer === undefined && rules.shown.includes(key);
    const letters = lettersOf(value);
    if (isShown || (letters !== undefined && clear?.has(key))) {
      parts.push(yield* jsonText(value));
    } else if (letters !== undefined && (isClients || typeof value === 'string')) {
      parts.push(
        `"${letters.length < LONG_TEXT_MIN ? rules.hmac(letters) : yield* rules.longHmac(letters)}"`,
      );
    } else if (letters === undefined && typeof value === 'object' && value !== null) {
      open = opened(value, key, open);
      parts.push(open.names === undefined ? '[' : '{');
    } else {
      parts.push(JSON.stringify(value) ?? 'null');
    }
    seen += 1 + Math.floor(((letters?.length ?? 0) + (name?.length ?? 0)) / LETTERS_PER_VALUE);
    if (seen < STEP_VALUES) continue;
    done += parts.join('');
    parts = [];
    seen = 0;
    yield;
  }
  return done + parts.join('');
}

/** Of a text or a number; undefined for other values. */
function lettersOf(value: unknown): string | undefined {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : exactNumberText(value);
}
