/** Finds the position of a mistake in JSON. The message of `JSON.parse` quotes the text, which may contain secrets. */
import { positionWithInvisible } from './invisible.ts';

/** A punctuation mark, a string as far as it is valid with its closing quote if that follows, a number or a word. */
const TOKEN =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: JSON asks for escapes instead of them.
  /[ \t\r\n]*(?:([{}[\],:])|("[^"\\\x00-\x1f]*(?:\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})[^"\\\x00-\x1f]*)*(")?)|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)/y;

/** Deeper nesting counts as a mistake, because a browser's stack is finite. */
const DEPTH_MAX = 500;

type Expected = 'value' | 'value or ]' | 'key' | 'key or }' | 'colon' | 'more';

/** An open list, or the keys so far of an open object. */
type Container = 'list' | Set<string>;

export type JsonMistake = { readonly kind: 'syntax' | 'duplicate-key'; readonly at: number };

/** Returns the first syntax error. In valid JSON it returns the first duplicate key, if there is one. */
export function findJsonMistake(json: string): JsonMistake | undefined {
  const open: Container[] = [];
  let expected: Expected = 'value';
  let duplicate: JsonMistake | undefined;
  for (let at = 0; ; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(json);
    const next: Expected | undefined = token === null ? undefined : after(expected, token, open);
    if (token === null || next === undefined) {
      const wrong = at + json.slice(at).search(/[^ \t\r\n]|$/);
      const isComplete = wrong === json.length && expected === 'more' && open.length === 0;
      return isComplete ? duplicate : { kind: 'syntax', at: wrong };
    }
    const [, , text, closingQuote] = token;
    if (text !== undefined && closingQuote === undefined) return { kind: 'syntax', at: TOKEN.lastIndex };
    const keys = open.at(-1);
    if (next === 'colon' && text !== undefined && keys instanceof Set) {
      const key: string = JSON.parse(text);
      if (keys.has(key)) duplicate ??= { kind: 'duplicate-key', at: TOKEN.lastIndex };
      keys.add(key);
    }
    expected = next;
  }
}

/** Returns `line 2, column 7` for the first invalid character; undefined when the text ends too early. */
export function syntaxErrorPosition(json: string): string | undefined {
  const mistake = findJsonMistake(json);
  if (mistake?.kind !== 'syntax' || mistake.at === json.length) return undefined;
  const before = json.slice(0, mistake.at).split('\n');
  const position = `line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1}`;
  return positionWithInvisible(position, json, mistake.at);
}

/** Returns what may follow `token`; undefined when the token is not allowed there. Tracks the open brackets in `open`. */
function after(expected: Expected, token: RegExpExecArray, open: Container[]): Expected | undefined {
  const [, mark, text] = token;
  if (expected === 'colon') return mark === ':' ? 'value' : undefined;
  if (mark === '}' || mark === ']') {
    const may = expected === 'more' || expected === (mark === '}' ? 'key or }' : 'value or ]');
    const closed = open.pop();
    return may && (mark === '}' ? closed instanceof Set : closed === 'list') ? 'more' : undefined;
  }
  if (expected === 'more') {
    return mark === ',' && open.length > 0 ? (open.at(-1) === 'list' ? 'value' : 'key') : undefined;
  }
  if (expected === 'key' || expected === 'key or }') return text === undefined ? undefined : 'colon';
  if (mark === undefined) return 'more';
  if ((mark !== '{' && mark !== '[') || open.length === DEPTH_MAX) return undefined;
  open.push(mark === '{' ? new Set() : 'list');
  return mark === '{' ? 'key or }' : 'value or ]';
}
