/**
 * The syntax of go-discover: `key=value` pairs with spaces between them. A key or value with a space or "=" is written in double
 * quotes, with Go's escapes.
 *
 * A value may be a secret, and after a quoting mistake a part of it is read as a key. So errors count the pairs and quote
 * nothing.
 */

export class AutoJoinError extends Error {
  override readonly name = 'AutoJoinError';
}

const WORD = String.raw`"(?:[^"\\]|\\.)*"|[^\s="][^\s=]*`;
const PAIR = new RegExp(String.raw`\s*(${WORD})\s*=\s*(${WORD})(?![^\s=])(\s*=)?`, 'sy');
const ESCAPE = /\\(?:x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|[0-3][0-7]{2}|.)/gs;

const ESCAPED: Readonly<Record<string, string>> = {
  ...{ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' },
  ...{ '\\': '\\', '"': '"' },
};

/** Parses the pairs. Throws AutoJoinError. */
export function parsePairs(text: string): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  const end = text.trimEnd().length;
  for (let at = 0; at < end; at = PAIR.lastIndex) {
    const mistake = (what: string) => new AutoJoinError(`pair ${pairs.size + 1} ${what}`);
    PAIR.lastIndex = at;
    const [, quotedKey, quotedValue, secondEquals] = PAIR.exec(text) ?? [];
    if (quotedKey === undefined || quotedValue === undefined) {
      throw mistake('is not of the form key=value or key="value"');
    }
    if (secondEquals !== undefined) {
      throw mistake('has no value, or one with "=" that is not in double quotes');
    }
    const [key, value] = [unquoted(quotedKey), unquoted(quotedValue)];
    if (key === undefined || value === undefined) throw mistake('has an invalid escape sequence');
    if (pairs.has(key)) throw mistake('repeats an earlier key');
    pairs.set(key, value);
  }
  return pairs;
}

function unquoted(word: string): string | undefined {
  if (!word.startsWith('"')) return word;
  const inner = word.slice(1, -1);
  const isValid = (inner.match(ESCAPE) ?? []).every((sequence) => characterOf(sequence) !== undefined);
  return isValid ? inner.replace(ESCAPE, (sequence) => characterOf(sequence) ?? '') : undefined;
}

function characterOf(sequence: string): string | undefined {
  const body = sequence.slice(1);
  if (body.length === 1) return ESCAPED[body];
  const code = /^\d/.test(body) ? Number.parseInt(body, 8) : Number.parseInt(body.slice(1), 16);
  return code <= 0x10ffff ? String.fromCodePoint(code) : undefined;
}
