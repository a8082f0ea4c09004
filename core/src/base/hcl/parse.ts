/**
 * Reads HCL 1 (the language of Vault's policies and configuration) and its JSON form.
 *
 * Grammar as the public HCL 1 description gives it: `#`, `//` and block comments, identifiers with `-` and `.`,
 * quoted strings with Go's escapes, `${…}` kept as it is written, heredocs, numbers, booleans, lists, objects,
 * and blocks with labels. Every loop moves forward in the source and nesting is bounded, so the time is linear.
 */
import { withoutBom } from '@holdfast/api/text';
import { HCL_CHARACTERS_MAX, HCL_DEPTH_MAX } from '../limits.ts';
import { runSync, type Steps } from '../pace.ts';
import { HclError, type HclItem, type HclObject, type HclPosition, type HclValue } from './ast.ts';
import { parseJsonSource } from './json-source.ts';
import { type Token, Tokens } from './tokens.ts';

/**
 * Parses `text`. If its first character after white space is `{`, it is read as JSON, with one item for each field. Throws
 * HclError with the position of the first error. A duplicate key gives two items; `repeatedKey` finds it.
 */
export function parseHcl(text: string): HclObject {
  return runSync(hclTree(text));
}

/** Receives each top-level item as soon as it is parsed, and returns what the tree should keep of it. */
export type TakeItem = (item: HclItem) => Steps<HclItem | undefined>;

/**
 * Like `parseHcl`, but in steps, for long sources. `take` can drop items early, because the garbage collector would copy a tree
 * of thousands in long pauses.
 */
export function* hclTree(text: string, take?: TakeItem): Steps<HclObject> {
  // A lone CR ends a line too. Otherwise a comment would swallow the rules after it.
  const source = withoutBom(text).replace(/\r(?!\n)/g, '\n');
  if (source.length > HCL_CHARACTERS_MAX) {
    throw new HclError(`source is longer than ${HCL_CHARACTERS_MAX} characters`, { line: 1, column: 1 });
  }
  if (!/^\s*\{/.test(source)) return yield* new Parser(source).root(take);
  const root = yield* parseJsonSource(source);
  const items: HclItem[] = [];
  for (const item of root.items) yield* keep(items, item, take);
  return { ...root, items };
}

function* keep(items: HclItem[], item: HclItem, take: TakeItem | undefined): Steps<void> {
  const kept = take === undefined ? item : yield* take(item);
  if (kept !== undefined) items.push(kept);
}

/** Keys and values that are read in one step. */
const STEP_VALUES = 500;

class Parser {
  readonly #tokens: Tokens;
  #token: Token;
  /** Braces and brackets that are not closed yet, the innermost last. */
  readonly #open: { readonly mark: '{' | '['; readonly line: number }[] = [];
  #values = 0;

  constructor(source: string) {
    this.#tokens = new Tokens(source);
    this.#token = this.#tokens.next();
  }

  *root(take: TakeItem | undefined): Steps<HclObject> {
    const position = this.#token.position;
    return { kind: 'object', items: yield* this.#items('end', 0, take), position };
  }

  #advance(): Token {
    const taken = this.#token;
    this.#token = this.#tokens.next();
    return taken;
  }

  *#items(until: 'end' | '}', depth: number, take?: TakeItem): Steps<HclItem[]> {
    const items: HclItem[] = [];
    while (this.#token.kind !== until) {
      yield* keep(items, yield* this.#item(depth), take);
      if (this.#token.kind === ',') this.#advance();
    }
    return shrinkToFit(items);
  }

  *#item(depth: number): Steps<HclItem> {
    const keys: { text: string; position: HclPosition }[] = [];
    for (;;) {
      const token = this.#token;
      if (token.kind === 'identifier' || token.kind === 'string') {
        keys.push({ text: token.text, position: token.position });
        if (++this.#values % STEP_VALUES === 0) yield;
        this.#advance();
      } else if (token.kind === '=' && keys.length === 1) {
        this.#advance();
        return { keys: shrinkToFit(keys), value: yield* this.#value(depth), assigned: true };
      } else if (token.kind === '{' && keys.length > 0) {
        return { keys: shrinkToFit(keys), value: yield* this.#object(depth), assigned: false };
      } else {
        throw this.#unexpected(keys.length === 0 ? 'a key' : keys.length === 1 ? '"=" or "{"' : '"{"');
      }
    }
  }

  *#value(depth: number): Steps<HclValue> {
    this.#values += 1;
    if (this.#values % STEP_VALUES === 0) yield;
    const token = this.#token;
    switch (token.kind) {
      case '{':
        return yield* this.#object(depth);
      case '[':
        return yield* this.#list(depth);
      case 'string':
        this.#advance();
        return { kind: 'string', value: token.text, position: token.position };
      case 'number':
        this.#advance();
        return { kind: 'number', value: token.number, text: token.text, position: token.position };
      case 'identifier':
        if (token.text === 'true' || token.text === 'false') {
          this.#advance();
          return { kind: 'bool', value: token.text === 'true', position: token.position };
        }
        // The word is not shown: it may be a token or a PIN.
        throw new HclError('unknown word: strings must be quoted', token.position);
      default:
        throw this.#unexpected('a value');
    }
  }

  *#object(depth: number): Steps<HclObject> {
    const { position } = this.#advance();
    this.#nest(depth, position);
    this.#open.push({ mark: '{', line: position.line });
    const items = yield* this.#items('}', depth + 1);
    this.#open.pop();
    this.#advance();
    return { kind: 'object', items, position };
  }

  *#list(depth: number): Steps<HclValue> {
    const { position } = this.#advance();
    this.#nest(depth, position);
    this.#open.push({ mark: '[', line: position.line });
    const items: HclValue[] = [];
    while (this.#token.kind !== ']') {
      items.push(yield* this.#value(depth + 1));
      if (!this.#separated()) throw this.#unexpected('"," or "]"');
    }
    this.#open.pop();
    this.#advance();
    return { kind: 'list', items: shrinkToFit(items), position };
  }

  /** Whether the next token separates or ends a list. Consumes a comma. */
  #separated(): boolean {
    if (this.#token.kind !== ',') return this.#token.kind === ']';
    this.#advance();
    return true;
  }

  /** Builds the error for an unexpected token. At the end of the source it names the unclosed brace, which may be far above. */
  #unexpected(wanted: string): HclError {
    const { kind, position } = this.#token;
    const open = this.#open.at(-1);
    if (kind !== 'end') {
      return new HclError(`expected ${wanted}, found ${describe(this.#token)}`, position);
    }
    if (open === undefined) return new HclError(`expected ${wanted}, found the end of the source`, position);
    const closing = open.mark === '{' ? '}' : ']';
    return new HclError(
      `"${closing}" is missing: the "${open.mark}" of line ${open.line} is not closed`,
      position,
    );
  }

  #nest(depth: number, position: HclPosition): void {
    if (depth >= HCL_DEPTH_MAX) throw new HclError(`nested deeper than ${HCL_DEPTH_MAX}`, position);
  }
}

/** Copies an array to its exact size. One that grew has spare capacity for 16 more items, which would be half of the whole tree. */
function shrinkToFit<T>(items: T[]): T[] {
  return items.slice();
}

/** Names the kind of a token without its text, which may be a secret. */
function describe(token: Token): string {
  if (token.kind === 'string') return 'a string';
  if (token.kind === 'number') return 'a number';
  if (token.kind === 'identifier') return 'an unquoted word';
  return `"${token.kind}"`;
}
