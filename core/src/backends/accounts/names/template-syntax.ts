/** Go's text/template, as far as names need it: pipelines, variables, conditions and comments. */

export class TemplateError extends Error {
  override readonly name = 'TemplateError';
}

export type Value = string | number | boolean;

export type Operand =
  | { readonly kind: 'constant'; readonly value: Value }
  /** `.RoleName` or `$role`. */
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'call'; readonly name: string; readonly operands: readonly Operand[] };

export type Node =
  | { readonly kind: 'print'; readonly operand: Operand }
  | { readonly kind: 'assign'; readonly name: string; readonly operand: Operand }
  | {
      readonly kind: 'if';
      readonly operand: Operand;
      readonly yes: readonly Node[];
      readonly no: readonly Node[];
    };

/** The maximum number of words in all actions together. It bounds the depth of every recursion here. */
const WORDS_MAX = 2048;

/** Plain text, or the words of an action. */
type Piece = string | string[];

export function parseTemplate(source: string, lengthMax: number): readonly Node[] {
  if (source.length > lengthMax) throw new TemplateError(`it is longer than ${lengthMax} characters`);
  const pieces = piecesOf(source);
  if (pieces.filter((piece) => typeof piece !== 'string').flat().length > WORDS_MAX)
    throw new TemplateError(`its actions have more than ${WORDS_MAX} words`);
  const nodes = block(pieces);
  if (pieces.length > 0) throw new TemplateError('{{else}} or {{end}} has no {{if}}');
  return nodes;
}

function piecesOf(source: string): Piece[] {
  const pieces: Piece[] = [];
  let rest = source;
  for (let open = /\{\{(-\s)?/.exec(rest); open !== null; open = /\{\{(-\s)?/.exec(rest)) {
    const before = rest.slice(0, open.index);
    const words: string[] = [];
    rest = rest.slice(open.index + open[0].length);
    const keyword = /^\s*(?:else\s+)?(range|with|define|block)\b/.exec(rest)?.[1];
    if (keyword !== undefined) throw new TemplateError(`{{${keyword}}} is not supported`);
    for (;;) {
      const found =
        /^\s*(?:(-\}\}\s*|\}\})|\/\*.*?\*\/|("(?:[^"\\]|\\.)*"|`[^`]*`|:=|[()|=]|(?:\.\w+)+|[-$]?\w+))/s.exec(
          rest,
        );
      if (found === null)
        throw new TemplateError(
          rest.trim() === '' ? 'unclosed action' : `unexpected "${rest.trim()[0]}" in an action`,
        );
      rest = rest.slice(found[0].length);
      if (found[1] !== undefined) break;
      if (found[2] === ')' && rest.startsWith('.'))
        throw new TemplateError('a field of a parenthesized value is not supported; use index');
      if (found[2] !== undefined) words.push(found[2]);
    }
    pieces.push(open[1] === undefined ? before : before.trimEnd(), words.length > 0 ? words : '');
  }
  return [...pieces, rest];
}

/** Consumes pieces up to the next `else` or `end`. */
function block(pieces: Piece[]): readonly Node[] {
  const nodes: Node[] = [];
  for (
    let piece = pieces[0];
    piece !== undefined && piece[0] !== 'else' && piece[0] !== 'end';
    piece = pieces[0]
  ) {
    pieces.shift();
    nodes.push(
      typeof piece === 'string'
        ? { kind: 'print', operand: { kind: 'constant', value: piece } }
        : action(piece, pieces),
    );
  }
  return nodes;
}

function action(words: string[], pieces: Piece[]): Node {
  const [first = '', second] = words;
  if (first === 'if')
    return { kind: 'if', operand: pipeline(words.slice(1)), yes: block(pieces), no: otherwise(pieces) };
  if (first.startsWith('$') && (second === ':=' || second === '=')) {
    return { kind: 'assign', name: first, operand: pipeline(words.slice(2)) };
  }
  return { kind: 'print', operand: pipeline(words) };
}

function otherwise(pieces: Piece[]): readonly Node[] {
  const [word, ...condition] = pieces.shift() ?? [];
  if (word === 'end') return [];
  if (condition[0] === 'if') return [action(condition, pieces)];
  const nodes = block(pieces);
  if (pieces.shift()?.[0] !== 'end') throw new TemplateError('{{if}} has no {{end}}');
  return nodes;
}

/** `a | f b` is `f b a`. */
function pipeline(words: string[], closing?: ')'): Operand {
  let result = command(words, []);
  while (words[0] === '|') {
    words.shift();
    result = command(words, [result]);
  }
  if (words.shift() !== closing) throw new TemplateError('the parentheses do not match');
  return result;
}

function command(words: string[], piped: readonly Operand[]): Operand {
  const operands: Operand[] = [];
  while (words.length > 0 && words[0] !== '|' && words[0] !== ')') operands.push(operand(words));
  const [head] = operands;
  const rest = [...operands.slice(1), ...piped];
  if (head === undefined) throw new TemplateError('missing value for command');
  if (rest.length === 0) return head;
  if (head.kind !== 'call' || head.operands.length > 0)
    throw new TemplateError('only a function takes arguments');
  return (head.name === 'index' && indexed(rest)) || { ...head, operands: rest };
}

/** `index .a "b" 0` is the variable `.a.b.0`. */
function indexed([base, ...keys]: readonly Operand[]): Operand | undefined {
  if (
    base?.kind !== 'variable' ||
    !base.name.startsWith('.') ||
    !keys.every((key) => key.kind === 'constant')
  )
    return undefined;
  return { kind: 'variable', name: [base.name, ...keys.map(({ value }) => value)].join('.') };
}

function operand(words: string[]): Operand {
  const word = words.shift() ?? '';
  if (word === '(') return pipeline(words, ')');
  if (/^[.$]/.test(word)) return { kind: 'variable', name: word };
  if (word.startsWith('`')) return { kind: 'constant', value: word.slice(1, -1) };
  if (!/^["\d-]|^(?:true|false)$/.test(word)) return { kind: 'call', name: word, operands: [] };
  try {
    return { kind: 'constant', value: JSON.parse(word) };
  } catch {
    throw new TemplateError(`${word} is not a valid constant`);
  }
}
