/** Finds the position of a JSON syntax error. The parser's own message quotes the text, which may contain secrets. */
import { positionWithInvisible } from '@holdfast/api/invisible';

const TOKEN =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: JSON asks for escapes instead of them.
  /[ \t\r\n]*(?:([{}[\],:])|("(?:[^"\\\x00-\x1f]+|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*")|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)/y;

type Expected = 'value' | 'value or ]' | 'key' | 'key or }' | 'colon' | 'more';

/** Returns `line 2, column 7` for the first invalid character; undefined when the text ends too early. */
export function syntaxErrorPosition(json: string): string | undefined {
  const open: string[] = [];
  let expected: Expected = 'value';
  for (let at = 0; ; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(json);
    const next: Expected | undefined = token === null ? undefined : after(expected, token, open);
    if (next === undefined) return positionOf(json, at);
    expected = next;
  }
}

/** Returns what may follow `token`; undefined when the token is not allowed there. Tracks the open brackets in `open`. */
function after(expected: Expected, token: RegExpExecArray, open: string[]): Expected | undefined {
  const [, mark, text] = token;
  if (expected === 'colon') return mark === ':' ? 'value' : undefined;
  if (mark === '}' || mark === ']') {
    const bracket = mark === '}' ? '{' : '[';
    const may = expected === 'more' || expected === (mark === '}' ? 'key or }' : 'value or ]');
    return may && open.pop() === bracket ? 'more' : undefined;
  }
  if (expected === 'more') {
    return mark === ',' && open.length > 0 ? (open.at(-1) === '{' ? 'key' : 'value') : undefined;
  }
  if (expected === 'key' || expected === 'key or }') return text === undefined ? undefined : 'colon';
  if (mark === undefined) return 'more';
  if (mark !== '{' && mark !== '[') return undefined;
  open.push(mark);
  return mark === '{' ? 'key or }' : 'value or ]';
}

function positionOf(json: string, from: number): string | undefined {
  const at = from + (/^[ \t\r\n]*/.exec(json.slice(from))?.[0].length ?? 0);
  if (at >= json.length) return undefined;
  const before = json.slice(0, at).split('\n');
  return positionWithInvisible(`line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1}`, json, at);
}
