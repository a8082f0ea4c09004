/**
 * Encodes LDAP search filters from text (RFC 4515) to BER (RFC 4511 section 4.5.1). It also accepts redundant parentheses,
 * missing ones around the whole filter or after "!", and white space between filters.
 */
import { type Bytes, concat, fromHex, utf8 } from './bytes.ts';
import { element, OCTET_STRING, SEQUENCE } from './der.ts';

export class FilterError extends Error {
  override readonly name = 'FilterError';
}

type Cursor = { readonly text: string; readonly mayBeUnclosed: boolean; at: number };

const DEPTH_MAX = 256;

const TAGS = {
  ...{ and: 0xa0, or: 0xa1, not: 0xa2, substrings: 0xa4, present: 0x87, extensible: 0xa9 },
  ...{ initial: 0x80, any: 0x81, final: 0x82 },
  ...{ rule: 0x81, type: 0x82, value: 0x83, dn: 0x84 },
} as const;
const COMPARISONS: ReadonlyMap<string, number> = new Map([
  ['', 0xa3],
  ['>', 0xa5],
  ['<', 0xa6],
  ['~', 0xa8],
]);

/** An attribute as a name or an OID with options, ":dn", a matching rule, the operator before "=", and the value. */
const ITEM = /^([\w.;-]*)(:dn(?=:))?(?::([\w.-]+)(?=:))?([:<>~]?)=(.*)$/is;

/** Encodes a filter. Throws FilterError. With `mayBeUnclosed`, lists may be left open at the end, which worked in version 0.2.0. */
export function encodeFilter(filter: string, mayBeUnclosed = false): Bytes {
  const cursor = { text: filter.trim(), mayBeUnclosed, at: 0 };
  const encoded = expression(cursor, 0);
  if (next(cursor) !== undefined) throw syntaxError(cursor, 'unexpected text');
  return encoded;
}

function expression(cursor: Cursor, depth: number): Bytes {
  // A level takes two steps: its parenthesis and its operator.
  if (depth > 2 * DEPTH_MAX) throw new FilterError(`it is nested more than ${DEPTH_MAX} levels deep`);
  const first = next(cursor);
  if (first === undefined || !'(!&|'.includes(first)) return item(cursor);
  cursor.at += 1;
  if (first === '!') return element(TAGS.not, expression(cursor, depth + 1));
  if (first === '(') {
    const inner = expression(cursor, depth + 1);
    if (next(cursor) === ')') cursor.at += 1;
    else if (!cursor.mayBeUnclosed || next(cursor) !== undefined) throw syntaxError(cursor, 'missing ")"');
    return inner;
  }
  const parts: Bytes[] = [];
  while (next(cursor) === '(') parts.push(expression(cursor, depth + 1));
  return element(first === '&' ? TAGS.and : TAGS.or, ...parts);
}

function item(cursor: Cursor): Bytes {
  const { text, at } = cursor;
  const end = text.indexOf(')', at);
  const [whole = '', attribute, dn, rule, operator = '', value = ''] =
    ITEM.exec(text.slice(at, end < 0 ? undefined : end)) ?? [];
  if (!attribute && !rule) throw syntaxError(cursor, 'expected attribute=value');
  if (/\(|\\(?![\da-f]{2})/i.test(value))
    throw syntaxError(cursor, 'write "(" as \\28 and "\\" as \\5c in the value');
  cursor.at += whole.length;
  const name = utf8(attribute ?? '');
  const tag = COMPARISONS.get(operator);
  if (tag === undefined) {
    return element(
      TAGS.extensible,
      ...(rule ? [element(TAGS.rule, utf8(rule))] : []),
      ...(attribute ? [element(TAGS.type, name)] : []),
      element(TAGS.value, unescaped(value)),
      ...(dn ? [element(TAGS.dn, Uint8Array.of(0xff))] : []),
    );
  }
  if (operator === '' && value.includes('*')) return wildcard(name, value);
  return element(tag, element(OCTET_STRING, name), element(OCTET_STRING, unescaped(value)));
}

function wildcard(name: Bytes, value: string): Bytes {
  const parts = value.split('*').flatMap((part, at, { length }) => {
    const tag = at === 0 ? TAGS.initial : at === length - 1 ? TAGS.final : TAGS.any;
    return part === '' ? [] : [element(tag, unescaped(part))];
  });
  if (parts.length === 0) return element(TAGS.present, name);
  return element(TAGS.substrings, element(OCTET_STRING, name), element(SEQUENCE, ...parts));
}

function unescaped(value: string): Bytes {
  return concat(
    ...value
      .split(/\\(..)/)
      .map((piece, at) => (at % 2 === 1 && fromHex(piece.toLowerCase())) || utf8(piece)),
  );
}

/** Skips white space, and returns the next character. */
function next(cursor: Cursor): string | undefined {
  while (cursor.text[cursor.at]?.trim() === '') cursor.at += 1;
  return cursor.text[cursor.at];
}

function syntaxError({ at }: Cursor, what: string): FilterError {
  return new FilterError(`${what} at character ${at + 1}`);
}
