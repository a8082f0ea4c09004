/**
 * Keys and values from a pasted .env file or JSON object. The .env format has no standard: where shells, Docker and the
 * dotenv libraries differ, the line is named in a remark or refused. No message quotes a value. Pure.
 */
import type { Json } from '../../api/call.ts';
import { LineError } from '../../api/line-error.ts';
import { hasInvisible, parseDocument } from './document.ts';

export type Remark = {
  readonly key: string;
  readonly text: string;
  /** The value as it was written, when it was read differently. */
  readonly literal?: string;
};

export type PastedKeys = { readonly document: Json; readonly remarks: readonly Remark[] };

type Value = { readonly value: string; readonly remarks: readonly Omit<Remark, 'key'>[] };

/** Whether text that is pasted into a key field looks like a .env or JSON file, or a line of one, instead of a single key. */
export function holdsKeys(text: string): boolean {
  return /^\{\s*"|^(?:export\s+)?[\w.-]+\s*=|[\r\n]/.test(text.trim());
}

/**
 * Parses pasted .env or JSON text. `before` is the document to which the keys will be added. Throws an Error that names the line
 * and the remedy.
 */
export function parsePasted(whole: string, before: Json = {}): PastedKeys {
  // Strip a Markdown code fence, but keep its line breaks, so that the line numbers stay the same.
  const text = whole.replace(/^(\s*)```[\w.]*([\r\n].*[\r\n])```\s*$/s, '$1$2');
  const isJson = /^\s*(?:(?:\/[/*]|#).*[\r\n]\s*)*[{[]/.test(text);
  const pasted = isJson
    ? { document: parseDocument(text), remarks: [] }
    : withTypesOf(before, parseEnv(text));
  if (Object.keys(pasted.document).length === 0) throw new Error('The text has no keys.');
  const invisible = Object.entries(pasted.document)
    .filter(([, value]) => typeof value === 'string' && hasInvisible(value))
    .map(([key]) => ({
      key,
      text: `${key}: an invisible character, such as a no-break space, is part of the value.`,
    }));
  return { ...pasted, remarks: [...pasted.remarks, ...invisible] };
}

/**
 * Preserves the types of existing values, because a .env file has only text. If a pasted value equals the JSON of the stored
 * number, boolean or object, the stored value is kept. Otherwise it becomes text, with a remark.
 */
function withTypesOf(before: Json, pasted: PastedKeys): PastedKeys {
  const remarks = [...pasted.remarks];
  const entries = Object.entries(pasted.document).map(([key, value]) => {
    if (!Object.hasOwn(before, key) || typeof before[key] === 'string') return [key, value];
    if (JSON.stringify(before[key]) === value) return [key, before[key]];
    remarks.push({
      key,
      text: `${key}: the value is now text. To keep its type, choose JSON in its row.`,
    });
    return [key, value];
  });
  return { document: Object.fromEntries(entries), remarks };
}

const SKIPPED = /(?:\s+|#[^\r\n]*)*/y;
const NAME = /(?:export[ \t]+)?([\p{L}\p{N}_][\p{L}\p{N}_.:/-]*)(?:=|[ \t]+=[ \t]*)/uy;
const QUOTED = /[ \t]*("[^"\\]*(?:\\.[^"\\]*)*"|'[^']*')/sy;
/** `openssl rand -base64 64` prints two lines, and the padding makes the second look like KEY=value. */
const WRAPPED_BASE64 =
  /(?<==[A-Za-z\d+/]{64,76}\r?\n)(?<!=[A-Fa-f\d]{64,76}\r?\n)(?=.*[a-z])(?:[A-Za-z\d+/]{4})*[A-Za-z\d+/]{2}[A-Za-z\d+/=]=$/my;
const REST_OF_LINE = /[^\r\n]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '"': '"',
  '\\': '\\',
  $: '$',
  '`': '`',
};

function parseEnv(text: string): PastedKeys {
  const found = new Map<string, { readonly value: string; readonly line: number }>();
  const remarks: Remark[] = [];
  let at = 0;
  let reached = 1;
  const take = (pattern: RegExp): readonly string[] => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    at += match?.[0].length ?? 0;
    reached += match?.[0].match(/\r\n?|\n/g)?.length ?? 0;
    return match ?? [];
  };
  for (take(SKIPPED); at < text.length; take(SKIPPED)) {
    const line = reached;
    if (take(WRAPPED_BASE64).length > 0)
      throw new LineError(
        [line],
        `Line ${line} seems to continue the base64 above it. Put that value in quotes.`,
      );
    const [, key] = take(NAME);
    if (key === undefined)
      throw new LineError(
        [line],
        `Line ${line} is not KEY=value. Put a value of several lines in quotes, and # before a comment.`,
      );
    const [, quoted] = take(QUOTED);
    const [rest = ''] = take(REST_OF_LINE);
    const read = quoted === undefined ? unquotedValue(rest, line) : quotedValue(quoted, rest, line);
    const first = found.get(key);
    if (first !== undefined && first.value !== read.value)
      throw new LineError(
        [first.line, line],
        `Lines ${first.line} and ${line} give ${key} different values. Remove one of them.`,
      );
    found.set(key, { value: read.value, line });
    remarks.push(
      ...read.remarks.map((remark) => ({ ...remark, key, text: `Line ${line}, ${key}: ${remark.text}` })),
    );
  }
  return { document: Object.fromEntries([...found].map(([key, { value }]) => [key, value])), remarks };
}

function unquotedValue(literal: string, line: number): Value {
  if (/^[ \t]*["']/.test(literal)) throw new LineError([line], `The quote on line ${line} is not closed.`);
  const [beforeComment = ''] = literal.split(/[ \t]#/, 1);
  const value = beforeComment.trim();
  const dropped =
    beforeComment === literal
      ? 'the spaces around the value were left out.'
      : 'the text after # was read as a comment.';
  return {
    value,
    remarks: [
      ...(value === literal ? [] : [{ text: dropped, literal }]),
      ...(value.includes('#') ? [{ text: 'the # is part of the value, and starts no comment.' }] : []),
      ...(/^[`“„‘]/.test(value) ? [{ text: 'backticks and typographic quotes are part of the value.' }] : []),
      ...(value.includes('\\') ? [{ text: 'backslashes are part of the value.' }] : []),
      ...variables(value),
    ],
  };
}

function quotedValue(quoted: string, rest: string, line: number): Value {
  if (!/^\s*$|^\s+#/.test(rest))
    throw new LineError(
      [line],
      `The value on line ${line} continues after its closing quote. Check its quotes.`,
    );
  const literal = quoted.slice(1, -1);
  if (quoted.startsWith("'")) return { value: literal, remarks: [] };
  const meanings = [...literal.matchAll(/\\(.)/gs)].map(([, sign = '']) => ESCAPES[sign]);
  if (meanings.every((meaning) => meaning === undefined)) {
    const continued = /\\[\r\n]/.test(literal)
      ? [
          {
            text: 'the backslash and the line break after it are part of the value. A shell would drop both.',
          },
        ]
      : [];
    return { value: literal, remarks: [...continued, ...variables(literal)] };
  }
  // Only some backslashes are valid escapes, as in "C:\new\folder", so the value is ambiguous.
  if (meanings.includes(undefined))
    throw new LineError(
      [line],
      `Only some backslashes on line ${line} are escapes. Use single quotes to keep them all, or double those to keep.`,
    );
  return {
    value: literal.replace(/\\(.)/g, (_, sign: string) => ESCAPES[sign] ?? sign),
    remarks: [
      { text: 'backslashes were read as escapes, such as \\n for a line break.', literal },
      ...variables(literal),
    ],
  };
}

function variables(written: string): Value['remarks'] {
  return /(?<!\\)\$[\w{($]/.test(written)
    ? [{ text: 'the $ is part of the value. Variables are not expanded.' }]
    : [];
}
