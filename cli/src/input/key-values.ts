/**
 * Data on a command line: `key=value`, `key=@file`, `key=-` (stdin), `@file` and `-` (a JSON object), `key=\@x`
 * for a value that begins with an at sign; a key given twice becomes a list.
 *
 * Texts of errors never repeat a value: whoever forgets a `key=` has typed a secret.
 */

import { syntaxErrorPosition } from '@holdfast/api/json-position';
import { Failure } from '../failure.ts';
import type { Source } from '../host.ts';
import { goValue } from '../output/go-format.ts';
import { isList, isMap, isStruct, parseTree, type Tree, type TreeMap } from '../output/tree.ts';
import { fileCause } from './file-cause.ts';
import { BinaryInput, readChainFile, readTextFile } from './text-file.ts';

/**
 * Parses the arguments into a map. Throws Failure 1, with a message that begins with `what`. A server treats an empty setting as
 * absent, so for `settings` an empty file or stdin is refused.
 */
export async function keyValues(
  stdin: Source | undefined,
  args: readonly string[],
  what: string,
  content: 'data' | 'settings' = 'data',
): Promise<TreeMap> {
  const reader = new KeyValueReader(stdin, content);
  for (const [at, arg] of args.entries()) {
    try {
      await reader.add(arg);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      throw new Failure(1, `${what}: invalid key/value pair ${shown(arg, at)}: ${error.message}`);
    }
  }
  return reader.result;
}

/** Like `keyValues` for settings, with every value as text; nested values are refused. */
export async function textValues(
  stdin: Source | undefined,
  args: readonly string[],
  what: string,
): Promise<ReadonlyMap<string, string>> {
  const texts = new Map<string, string>();
  for (const [key, value] of await keyValues(stdin, args, what, 'settings')) {
    if (isList(value) || isMap(value) || isStruct(value)) {
      throw new Failure(1, `${what}: failed to convert values to strings: '${key}' is not a string`);
    }
    texts.set(key, value === true ? '1' : value === false ? '0' : value === null ? '' : goValue(value));
  }
  return texts;
}

/** Like `keyValues`, for query parameters: every value is a list of strings. */
export async function queryValues(
  stdin: Source | undefined,
  args: readonly string[],
  what: string,
): Promise<Readonly<Record<string, readonly string[]>>> {
  const query: Record<string, readonly string[]> = Object.create(null);
  for (const [key, value] of await keyValues(stdin, args, what)) {
    query[key] = isList(value) ? value.map(goValue) : [goValue(value)];
  }
  return query;
}

class Malformed extends Error {}

class KeyValueReader {
  readonly result = new Map<string, Tree>();
  readonly stdin: Source | undefined;
  readonly content: 'data' | 'settings';
  consumed = false;

  constructor(stdin: Source | undefined, content: 'data' | 'settings') {
    this.content = content;
    this.stdin = stdin;
  }

  async add(arg: string): Promise<void> {
    if (arg === '') return;
    const equals = arg.indexOf('=');
    if (equals < 0) {
      if (arg === '-') return this.merge(await this.readStdin());
      if (arg.startsWith('@')) return this.merge(readFile(arg.slice(1)));
      throw new Malformed('format must be key=value');
    }
    const key = arg.slice(0, equals);
    const value = await this.value(key, arg.slice(equals + 1));
    if (this.content === 'settings' && /^(?:@|-$)/.test(arg.slice(equals + 1)) && value.trim() === '')
      throw new Malformed('the file or input is empty; for an empty value, write nothing after the "="');
    const before = this.result.get(key);
    this.result.set(key, before === undefined ? value : [...(isList(before) ? before : [before]), value]);
  }

  private async value(key: string, text: string): Promise<string> {
    if (text.startsWith('@'))
      return readFile(text.slice(1), CHAIN_KEYS.test(key) ? readChainFile : readTextFile);
    if (text.startsWith('\\@')) return text.slice(1);
    return text === '-' ? await this.readStdin() : text;
  }

  private merge(json: string): void {
    let tree: Tree;
    try {
      tree = parseTree(json);
    } catch {
      const place = syntaxErrorPosition(json);
      throw new Malformed(
        `invalid JSON: ${place === undefined ? 'unexpected end of input' : `see ${place}`}`,
      );
    }
    if (!isMap(tree)) throw new Malformed('the JSON document must be an object');
    for (const [key, value] of tree) this.result.set(key, value);
  }

  private async readStdin(): Promise<string> {
    if (this.stdin === undefined) return '';
    if (this.consumed) throw new Malformed('stdin already consumed');
    this.consumed = true;
    try {
      return await this.stdin.readAll();
    } catch (error) {
      throw error instanceof BinaryInput ? new Malformed(error.message) : error;
    }
  }
}

/** The fields that take certificates or CRLs. */
const CHAIN_KEYS = /^(?:pem_bundle|certificate(?:_chain)?|crl|tls_ca)$|(?:^|_)ca_(?:pem|cert|certificates?)$/;

function readFile(path: string, read = readTextFile): string {
  try {
    return read(path);
  } catch (error) {
    if (error instanceof BinaryInput) throw new Malformed(error.message);
    throw new Malformed(`error reading file: open ${path}: ${fileCause(error)}`);
  }
}

/** Identifies an argument in an error message, without showing its value. */
function shown(arg: string, at: number): string {
  const equals = arg.indexOf('=');
  if (arg.startsWith('@') || arg === '-') return JSON.stringify(arg);
  return equals < 0 ? `(number ${at + 1})` : JSON.stringify(`${arg.slice(0, equals)}=...`);
}
