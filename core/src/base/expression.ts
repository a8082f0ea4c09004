/**
 * Vault's filter expressions (go-bexpr), for audit devices and event subscriptions.
 *
 *   expression  and ("or" and)*
 *   and         not ("and" not)*
 *   not         "not" not | "(" expression ")" | match
 *   match       selector ("==" | "!=") value | selector "is" ["not"] "empty" | value ["not"] "in" selector
 *               | selector ["not"] ("contains" | "matches") value
 *   selector    name("." name)* | a JSON pointer in double quotes
 *   value       a word, a number, "text with \t escapes" or `raw text`
 *
 * A selector that finds nothing is empty, and equals, contains and matches nothing.
 */

import { messageOf } from '@holdfast/api/values';
import { exactNumberText } from './json.ts';
import { pointerPath, valueAt } from './json-pointer.ts';
import { badRequest } from './refusal.ts';
import type { StepMeter } from './step-meter.ts';

/** Compiles a regular expression in Go's syntax, which runs in linear time: clients choose the paths that it gets. */
export type CompileRegex = (source: string, spend?: StepMeter) => (text: string) => boolean;

/** A compiled expression. A Set in the document represents one string with several accepted spellings. */
export type Predicate = ((document: unknown) => boolean) & {
  /** Returns the only values of `selector` for which the predicate can be true, or undefined if it does not restrict them. */
  readonly valuesOf?: (selector: string) => readonly string[] | undefined;
};

export type Grammar = {
  /** The name of the option, for error messages. */
  readonly option: string;
  readonly regex: CompileRegex | undefined;
  /** The allowed selectors; absent allows all. */
  readonly selectors?: readonly string[];
  /** The maximum nesting of parentheses and `not`. */
  readonly depthMax?: number;
  readonly charactersMax?: number;
  readonly comparisonsMax?: number;
  readonly spend?: StepMeter;
};

/** Bounds the depth of the parser too, where the grammar does not. */
const EXPRESSION_CHARACTERS_MAX = 4096;

const TOKEN = /\s*(==|!=|[()]|"(?:[^"\\]|\\.)*"|`[^`]*`|[\w./-]+)/y;

/** Compiles an expression. Throws Refusal 400 with the syntax error. */
export function parseExpression(source: string, grammar: Grammar): Predicate {
  const invalid = (why: string) => badRequest(`invalid ${grammar.option}: ${why}`);
  const { charactersMax = EXPRESSION_CHARACTERS_MAX, comparisonsMax, depthMax, spend } = grammar;
  if (source.length > charactersMax) throw invalid(`an expression has at most ${charactersMax} characters`);
  const tokens = tokensOf(source.trim(), invalid).reverse();
  const accept = (word: string): boolean => tokens.at(-1) === word && tokens.pop() !== undefined;
  const expected = (what: string) => invalid(`expected ${what}, found ${tokens.at(-1) ?? 'the end'}`);
  let depth = 0;
  let comparisons = 0;

  function operand(): string {
    if (/^(?:|==|!=|[()])$/.test(tokens.at(-1) ?? '')) throw expected('a selector or a value');
    return tokens.pop() ?? '';
  }

  function textOf(token: string): string {
    if (token.startsWith('`')) return token.slice(1, -1);
    try {
      return token.startsWith('"') ? JSON.parse(token) : token;
    } catch {
      throw invalid(`${token} has an unknown escape; text in backticks needs none`);
    }
  }

  function selector(token: string): readonly string[] {
    const path = /^[a-zA-Z]/.test(token) ? token.split(/[./]/) : pointerPath(textOf(token));
    if (path === undefined) throw invalid(`${token} is not a selector`);
    const { selectors } = grammar;
    if (selectors !== undefined && !selectors.includes(path.join('/')))
      throw invalid(`unknown selector ${token}; use one of ${selectors.join(', ')}`);
    return path;
  }

  function test(operator: 'equals' | 'contains' | 'matches', select: string, value: string): Predicate {
    const path = selector(select);
    const read = (document: unknown) => valueAt(document, path);
    const text = textOf(value);
    if (operator === 'equals')
      return narrowed(
        (document) => spellingsOf(read(document)).includes(text),
        (name) => (name === path.join('/') ? [text] : undefined),
      );
    if (operator === 'contains') return (document) => contains(read(document), text, spend);
    if (grammar.regex === undefined) throw invalid('regular expressions are not available');
    try {
      const matches = grammar.regex(text, spend);
      return (document) => spellingsOf(read(document)).some(matches);
    } catch (error) {
      throw invalid(messageOf(error));
    }
  }

  function match(): Predicate {
    if (comparisons++ === comparisonsMax)
      throw invalid(`an expression has at most ${comparisonsMax} comparisons`);
    const left = operand();
    if (accept('==')) return test('equals', left, operand());
    if (accept('!=')) return negated(test('equals', left, operand()));
    const isEmptyTest = accept('is');
    const sign = accept('not') ? negated : (predicate: Predicate) => predicate;
    if (isEmptyTest) {
      if (!accept('empty')) throw expected('"empty"');
      const path = selector(left);
      return sign((document) => isEmpty(valueAt(document, path)));
    }
    if (accept('in')) return sign(test('contains', operand(), left));
    if (accept('contains')) return sign(test('contains', left, operand()));
    if (accept('matches')) return sign(test('matches', left, operand()));
    throw expected('==, !=, is, in, contains or matches');
  }

  function nested(parse: () => Predicate): Predicate {
    if (depth++ === depthMax) throw invalid(`parentheses and "not" nest at most ${depthMax} deep`);
    const inner = parse();
    depth -= 1;
    return inner;
  }

  function not(): Predicate {
    if (accept('not')) return negated(nested(not));
    if (!accept('(')) return match();
    const inner = nested(or);
    if (!accept(')')) throw expected('")"');
    return inner;
  }

  function and(): Predicate {
    const first = not();
    if (tokens.at(-1) !== 'and') return first;
    const all = [first];
    while (accept('and')) all.push(not());
    return narrowed(
      (document) => all.every((predicate) => predicate(document)),
      (name) => all.map(({ valuesOf }) => valuesOf?.(name)).find((values) => values !== undefined),
    );
  }

  function or(): Predicate {
    const first = and();
    if (tokens.at(-1) !== 'or') return first;
    const any = [first];
    while (accept('or')) any.push(and());
    return narrowed(
      (document) => any.some((predicate) => predicate(document)),
      (name) => {
        const each = any.map(({ valuesOf }) => valuesOf?.(name));
        return each.every((values) => values !== undefined) ? [...new Set(each.flat())] : undefined;
      },
    );
  }

  const whole = or();
  if (tokens.length > 0) throw expected('"and" or "or"');
  return whole;
}

function tokensOf(source: string, invalid: (why: string) => Error): string[] {
  const tokens: string[] = [];
  for (let at = 0; at < source.length; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(source)?.[1];
    if (token === undefined) throw invalid(`cannot read the expression after character ${at}`);
    tokens.push(token);
  }
  return tokens;
}

function narrowed(predicate: Predicate, valuesOf: NonNullable<Predicate['valuesOf']>): Predicate {
  return Object.assign(predicate, { valuesOf });
}

function negated(predicate: Predicate): Predicate {
  return (document) => !predicate(document);
}

/** The strings that a value equals: none for an object, a list or a missing value. */
function spellingsOf(value: unknown): readonly string[] {
  if (value instanceof Set) return [...value];
  const text = typeof value === 'object' || value === undefined ? exactNumberText(value) : String(value);
  return text === undefined ? [] : [text];
}

/** Whether `text` is an item of a list, a key of an object, or a substring. */
function contains(value: unknown, text: string, spend: StepMeter | undefined): boolean {
  if (typeof value === 'string') spend?.(value.length);
  if (Array.isArray(value)) return value.some((item) => spellingsOf(item).includes(text));
  return spellingsOf(value).some((whole) => whole.includes(text)) || valueAt(value, [text]) !== undefined;
}

function isEmpty(value: unknown): boolean {
  const spellings = spellingsOf(value);
  return spellings.length > 0 ? spellings.includes('') : Object.keys(value ?? {}).length === 0;
}
