/**
 * Reads one block of a configuration file setting by setting. Each call names a setting and its type, so the set of known names
 * is what was read: `finish` reports everything else with a suggestion. As in Vault, letter case, `-` and `_` make no difference
 * (`MaxLeaseTTL`), and the last of several equal names counts.
 */

import { randomUUID } from 'node:crypto';
import { didYouMean } from '@holdfast/api/suggest';
import { parseBool } from '@holdfast/api/values';
import type { HclItem, HclObject, HclValue } from '@holdfast/core/base/hcl/ast';
import { HclError } from '@holdfast/core/base/hcl/ast';
import { type Block, blocks, toPlainJson } from '@holdfast/core/base/hcl/blocks';
import { parseHcl } from '@holdfast/core/base/hcl/parse';
import { parseDuration } from '@holdfast/core/base/time';
import { type Findings, type Positioned, type SourcePosition, sourcePosition } from './findings.ts';
import { NOT_TEXT, type References, resolveReference, secretText } from './references.ts';

/** A secret setting. `file` is set if the value came from a `file://` reference. */
export type Secret = Positioned<string> & { readonly file?: string | undefined };

/**
 * The placeholder for a secret that cannot be read. The reference itself is public, and an empty string would select default
 * credentials.
 */
export const UNRESOLVED: string = `unresolved-${randomUUID()}`;

const SIZE_UNIT: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  kb: 1000,
  mb: 1000 ** 2,
  gb: 1000 ** 3,
  kib: 1024,
  mib: 1024 ** 2,
  gib: 1024 ** 3,
};

/** Parses a size as Vault writes it, such as `33554432`, `"32MiB"` or `"1 gb"`, into bytes. Undefined if it is invalid. */
export function parseSize(text: string): number | undefined {
  const parts = /^(-?\d+(?:\.\d+)?)\s*([a-z]*)$/i.exec(text.trim());
  const unit = SIZE_UNIT[parts?.[2]?.toLowerCase() ?? 'none'];
  if (parts === null || unit === undefined) return undefined;
  const bytes = Number(parts[1]) * unit;
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** Normalizes a setting's name, so that spellings that Vault treats as equal are equal. */
export function folded(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}

/** Reads the settings of one block. Mistakes and warnings are recorded in `findings`, and are not thrown. */
export class BlockReader {
  readonly #object: HclObject;
  readonly #where: string;
  /** The names that have been read, by their folded form. */
  readonly #known = new Map<string, string>();
  readonly #references: References | undefined;
  readonly file: string;
  readonly findings: Findings;

  /** `where` ends a message, such as ` in listener "tcp"`; '' at the top of the file. Without `references`, secrets stay as written. */
  constructor(file: string, object: HclObject, where: string, findings: Findings, references?: References) {
    this.#references = references;
    this.file = file;
    this.#object = object;
    this.#where = where;
    this.findings = findings;
  }

  /** The reader of a block inside this one. */
  inner(body: HclObject, where: string): BlockReader {
    return new BlockReader(this.file, body, where, this.findings, this.#references);
  }

  /** Reads a string that may be a reference to a secret: `env://`, `file://` or `string://`. */
  secret(name: string, kind: 'text' | 'url' = 'text'): Secret | undefined {
    const written = this.given(name);
    return written && this.resolved(name, written, kind);
  }

  /**
   * Resolves a reference. Without its secret an initialized node still starts, unless the setting is a URL, for which there is
   * no substitute.
   */
  resolved(name: string, written: Positioned<string>, kind: 'text' | 'url' = 'text'): Secret {
    const { place } = written;
    const found = this.#references && resolveReference(written.value, this.#references.environment);
    if (found === undefined) return written;
    const value = found.kind === 'value' ? secretText(found.bytes) : undefined;
    if (found.kind === 'value' && value) {
      if (found.file !== undefined) this.#references?.files.add(found.file);
      return { value, place, file: found.file };
    }
    const flaw = value === '' ? 'empty' : NOT_TEXT;
    const problem = `"${name}"${this.#where} ${found.kind === 'value' ? `refers to a value that is ${flaw}` : found.problem}`;
    if (kind === 'url') {
      this.findings.problem(place, problem);
      return written;
    }
    this.findings.unavailable(place, problem);
    const file = /^file:\/\/(.+)$/.exec(written.value)?.[1]?.trim();
    if (file) this.#references?.files.add(file);
    return { value: UNRESOLVED, place, file };
  }

  string(name: string): Positioned<string> | undefined {
    return this.#scalar(name, 'a text', (value) => scalarText(value));
  }

  /** Reads a string, and treats an empty one as unset: templates leave one where a variable is not set. */
  given(name: string): Positioned<string> | undefined {
    const text = this.string(name);
    return text?.value === '' ? undefined : text;
  }

  bool(name: string): Positioned<boolean> | undefined {
    return this.#scalar(name, 'true or false', (value) =>
      // An empty string is false in Vault: templates leave one where a variable is not set.
      value.kind === 'bool'
        ? value.value
        : scalarText(value) === ''
          ? false
          : parseBool(scalarText(value) ?? ''),
    );
  }

  /** A whole number from `min` to `max`. */
  int(name: string, min: number, max: number = Number.MAX_SAFE_INTEGER): Positioned<number> | undefined {
    const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
    return this.#scalar(name, `a whole number ${range}`, (value) => {
      const written = value.kind === 'bool' ? undefined : scalarText(value);
      const text = written === '' ? '0' : written;
      const number = text !== undefined && /^-?\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
      return number >= min && number <= max ? number : undefined;
    });
  }

  /** Milliseconds; a bare number is seconds. Never negative. */
  duration(name: string): Positioned<number> | undefined {
    return this.#scalar(name, 'a duration such as "30s" or "768h", or seconds', (value) => {
      const ms = value.kind === 'bool' ? undefined : parseDuration(scalarText(value));
      return ms !== undefined && ms >= 0 ? ms : undefined;
    });
  }

  /** Bytes. Negative values pass only with `negative`. */
  size(name: string, negative = false): Positioned<number> | undefined {
    return this.#scalar(name, 'a number of bytes such as 33554432 or "32MiB"', (value) => {
      const text = value.kind === 'bool' ? undefined : scalarText(value)?.trim();
      // Vault reads an empty string as zero, which its settings treat as "not set".
      const bytes = text === undefined ? undefined : text === '' ? 0 : parseSize(text);
      return bytes !== undefined && (negative || bytes >= 0) ? bytes : undefined;
    });
  }

  /** Reads one of `options`, case-insensitively. */
  choice<const T extends string>(name: string, options: readonly T[]): Positioned<T> | undefined {
    const list = options
      .filter((option) => option !== '')
      .map((option) => `"${option}"`)
      .join(', ');
    return this.#scalar(name, `one of ${list}`, (value) => {
      const text = scalarText(value)?.toLowerCase();
      return options.find((option) => option === text);
    });
  }

  /** Reads a list of strings, or one comma-separated string. */
  list(name: string): Positioned<readonly string[]> | undefined {
    return this.#scalar(name, 'a list of strings', (value) => {
      if (value.kind !== 'list') {
        const text = scalarText(value);
        return text
          ?.split(',')
          .map((part) => part.trim())
          .filter((part) => part !== '');
      }
      const parts = value.items.map(scalarText);
      return parts.every((part) => part !== undefined) ? parts : undefined;
    });
  }

  /** The value as plain JSON, whatever its shape. */
  plain(name: string): unknown {
    const item = this.#items(name).at(-1);
    return item && toPlainJson(item.value);
  }

  /** The blocks called `name`; mistakes in their shape are reported and give none. */
  blocks(name: string, labelCount: number): readonly (Block & { readonly place: SourcePosition })[] {
    this.#known.set(folded(name), name);
    try {
      return blocks(this.#named(name), name, labelCount).map((block) => ({
        ...block,
        place: sourcePosition(this.file, block.position),
      }));
    } catch (error) {
      if (!(error instanceof HclError)) throw error;
      this.findings.problem(sourcePosition(this.file, error.position), `${error.message}${this.#where}`);
      return [];
    }
  }

  /** Blocks without labels, which may also be given as one string that holds a JSON array. */
  blocksOrJson(name: string): readonly (Block & { readonly place: SourcePosition })[] {
    const item = this.#items(name).at(-1);
    if (item?.value.kind !== 'string') return this.blocks(name, 0);
    const place = this.#positionOf(item);
    try {
      const parsed = parseHcl(`{"${name}": ${item.value.value.trim() || '[]'}}`);
      return blocks(parsed, name, 0).map((block) => ({ ...block, place }));
    } catch (error) {
      if (!(error instanceof HclError)) throw error;
      this.findings.problem(place, `"${name}"${this.#where} must be blocks, or a JSON array of objects`);
      return [];
    }
  }

  /** The one block without labels called `name`; a second one is a mistake. */
  block(name: string): BlockReader | undefined {
    const [first, second] = this.blocks(name, 0);
    if (second !== undefined) {
      this.findings.problem(second.place, `only one "${name}" block is permitted${this.#where}`);
    }
    if (first === undefined) return undefined;
    return this.inner(first.body, ` in "${name}"${this.#where}`);
  }

  /** A setting of Vault that has no effect here: accepted with a warning that says why. */
  ignored(name: string, why: string): void {
    for (const item of this.#items(name)) {
      this.findings.warning(this.#positionOf(item), `"${name}"${this.#where} has no effect: ${why}`);
    }
  }

  /** Like `ignored`, for every setting whose name begins with `prefix`. */
  ignoredGroup(prefix: string, why: string): void {
    const names = this.#object.items.map(({ keys }) => keys[0]?.text ?? '');
    for (const name of new Set(names)) if (folded(name).startsWith(folded(prefix))) this.ignored(name, why);
  }

  /** Accepts a Vault Enterprise setting that is not needed here, such as a license path. It is mentioned in one note in the log. */
  needless(name: string): void {
    if (this.#items(name).length > 0) this.findings.needless(name);
  }

  /**
   * Reports a setting that has no effect. If `restricts` says that its value asks for a restriction, which this server would not
   * enforce, that stops the start. Otherwise it is a warning.
   */
  unobeyed<T>(
    name: string,
    given: Positioned<T> | undefined,
    restricts: (value: T) => boolean,
    why: string,
  ): void {
    if (given === undefined || !restricts(given.value)) this.ignored(name, why);
    else this.findings.problem(given.place, `"${name}"${this.#where} has no effect: ${why}`);
  }

  /** A setting of Vault that requests something unsupported. It stops the start. */
  refused(name: string, why: string): void {
    for (const item of this.#items(name)) {
      this.findings.problem(this.#positionOf(item), `"${name}"${this.#where} is not supported: ${why}`);
    }
  }

  /**
   * Reports every setting that was not read. One that resembles a known name is a typo, which could leave a protection off, and
   * stops the start. Any other may belong to a newer Vault and gets a warning, as in Vault. With 'refuse', for blocks that Vault
   * does not have, those stop the start too.
   */
  finish(unknown: 'warn' | 'refuse' = 'warn'): void {
    for (const item of this.#object.items) {
      const name = item.keys[0]?.text ?? '';
      const known = this.#known.get(folded(name));
      const place = this.#positionOf(item);
      if (known === name) continue;
      if (known !== undefined) {
        this.findings.warning(place, `"${name}"${this.#where} is read as "${known}"`);
        continue;
      }
      const hint = didYouMean(name, this.#known.values());
      const message = `unknown setting "${name}"${this.#where}`;
      if (hint === '' && unknown === 'warn') this.findings.warning(place, `${message} has no effect`);
      else this.findings.problem(place, message + hint);
    }
  }

  /** The items of a setting in any spelling. Asking for them makes the setting known to `finish`. */
  #items(name: string): readonly HclItem[] {
    this.#known.set(folded(name), name);
    return this.#object.items.filter((item) => folded(item.keys[0]?.text ?? '') === folded(name));
  }

  /** The object with every spelling of `name` normalized to `name`. */
  #named(name: string): HclObject {
    const items = this.#object.items.map((item) => {
      const [key, ...labels] = item.keys;
      const same = key !== undefined && folded(key.text) === folded(name);
      return same ? { ...item, keys: [{ ...key, text: name }, ...labels] } : item;
    });
    return { ...this.#object, items };
  }

  #positionOf(item: HclItem): SourcePosition {
    return sourcePosition(this.file, item.keys[0]?.position ?? item.value.position);
  }

  #scalar<T>(
    name: string,
    wanted: string,
    read: (value: HclValue) => T | undefined,
  ): Positioned<T> | undefined {
    const items = this.#items(name);
    const item = items.at(-1);
    if (item === undefined) return undefined;
    if (items.length > 1) {
      this.findings.warning(
        this.#positionOf(item),
        `"${name}"${this.#where} is set twice: this value is used`,
      );
    }
    const value = item.assigned && item.keys.length === 1 ? read(item.value) : undefined;
    if (value === undefined) {
      this.findings.problem(
        sourcePosition(this.file, item.value.position),
        `"${name}"${this.#where} must be ${wanted}, not ${describe(item)}`,
      );
      return undefined;
    }
    return { value, place: this.#positionOf(item) };
  }
}

function scalarText(value: HclValue): string | undefined {
  switch (value.kind) {
    case 'string':
      return value.value;
    case 'number':
      return value.text;
    case 'bool':
      return String(value.value);
    default:
      return undefined;
  }
}

function describe(item: HclItem): string {
  if (!item.assigned) return 'a block';
  const text = scalarText(item.value);
  if (text === undefined) return item.value.kind === 'list' ? 'a list' : 'an object';
  return item.value.kind === 'string' ? JSON.stringify(text) : text;
}
