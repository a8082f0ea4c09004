/** Parses the JSON form of HCL (RFC 8259, with trailing commas allowed) into the same tree, with positions. */
import { tryParseJson } from '../json.ts';
import { HCL_DEPTH_MAX } from '../limits.ts';
import type { Steps } from '../pace.ts';
import { HclError, type HclItem, type HclObject, type HclPosition, type HclValue } from './ast.ts';

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;

/** Returns one single-key item for each field. `null` fields are omitted, as Vault ignores them; `null` in a list throws HclError. */
export function* parseJsonSource(source: string): Steps<HclObject> {
  return yield* new JsonParser(source).root();
}

/** Values that are read in one step. */
const STEP_VALUES = 500;

class JsonParser {
  readonly #source: string;
  #at = 0;
  #line = 1;
  #lineStart = 0;
  #values = 0;

  constructor(source: string) {
    this.#source = source;
  }

  *root(): Steps<HclObject> {
    this.#skip();
    const object = yield* this.#object(0);
    this.#skip();
    if (this.#at < this.#source.length) throw this.#unexpected('the end of the source');
    return object;
  }

  #position(): HclPosition {
    return { line: this.#line, column: this.#at - this.#lineStart + 1 };
  }

  #skip(): void {
    for (;;) {
      const char = this.#source[this.#at];
      if (char !== ' ' && char !== '\t' && char !== '\r' && char !== '\n') return;
      this.#at += 1;
      if (char === '\n') {
        this.#line += 1;
        this.#lineStart = this.#at;
      }
    }
  }

  /** Consumes `char` and the white space after it, if it comes next. */
  #take(char: string): boolean {
    if (this.#source[this.#at] !== char) return false;
    this.#at += 1;
    this.#skip();
    return true;
  }

  #unexpected(wanted: string): HclError {
    const found = this.#source[this.#at];
    const what = found === undefined ? 'the end of the source' : JSON.stringify(found);
    return new HclError(`expected ${wanted}, found ${what}`, this.#position());
  }

  #nest(depth: number): HclPosition {
    const position = this.#position();
    if (depth >= HCL_DEPTH_MAX) throw new HclError(`nested deeper than ${HCL_DEPTH_MAX}`, position);
    return position;
  }

  *#object(depth: number): Steps<HclObject> {
    const position = this.#nest(depth);
    if (!this.#take('{')) throw this.#unexpected('"{"');
    const items: HclItem[] = [];
    if (this.#take('}')) return { kind: 'object', items, position };
    for (;;) {
      const key = { position: this.#position(), text: this.#string() };
      this.#skip();
      if (!this.#take(':')) throw this.#unexpected('":"');
      const value = yield* this.#value(depth + 1);
      if (value !== undefined) items.push({ keys: [key], value, assigned: true });
      this.#skip();
      const more = this.#take(',');
      if (this.#take('}')) return { kind: 'object', items, position };
      if (!more) throw this.#unexpected('"," or "}"');
    }
  }

  *#list(depth: number): Steps<HclValue> {
    const position = this.#nest(depth);
    this.#take('[');
    const items: HclValue[] = [];
    if (this.#take(']')) return { kind: 'list', items, position };
    for (;;) {
      const value = yield* this.#value(depth + 1);
      if (value === undefined) throw new HclError('null cannot be in a list', position);
      items.push(value);
      this.#skip();
      const more = this.#take(',');
      if (this.#take(']')) return { kind: 'list', items, position };
      if (!more) throw this.#unexpected('"," or "]"');
    }
  }

  /** Parses a value; null becomes undefined. */
  *#value(depth: number): Steps<HclValue | undefined> {
    this.#values += 1;
    if (this.#values % STEP_VALUES === 0) yield;
    const position = this.#position();
    const char = this.#source[this.#at];
    if (char === '{') return yield* this.#object(depth);
    if (char === '[') return yield* this.#list(depth);
    if (char === '"') return { kind: 'string', value: this.#string(), position };
    const word = this.#match(WORD);
    if (word === 'null') return undefined;
    if (word !== undefined) return { kind: 'bool', value: word === 'true', position };
    const number = this.#match(NUMBER);
    if (number === undefined) throw this.#unexpected('a value');
    const value = Number(number);
    if (!Number.isFinite(value)) throw new HclError('number is out of range', position);
    return { kind: 'number', value, text: number, position };
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#source)?.[0];
    if (found !== undefined) this.#at += found.length;
    return found;
  }

  #string(): string {
    const position = this.#position();
    const start = this.#at;
    if (this.#source[start] !== '"') throw this.#unexpected('a string');
    let at = start + 1;
    for (;;) {
      const char = this.#source[at];
      if (char === undefined || char === '\n') throw new HclError('string is not closed', position);
      if (char === '"') break;
      at += char === '\\' ? 2 : 1;
    }
    this.#at = at + 1;
    const text = tryParseJson(this.#source.slice(start, at + 1));
    if (typeof text === 'string') return text;
    throw new HclError('string contains an unknown escape or a control character', position);
  }
}
