/**
 * A JSON object as Go stored it. Each accessor consumes ("takes") its field, and returns Go's zero value if it is absent or null.
 * A field that is set and never taken may be a restriction, so `mustBeTaken` fails for it.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, fromBase64, text } from '../../base/bytes.ts';
import { ZERO_TIME } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { Unconvertible } from './storage.ts';

const DEPTH_MAX = 32;
const NS_PER_MS = 1e6;
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

/** Parses JSON. Numbers above 2^53 are rounded, so users' data needs `parseJsonExact`. */
export function jsonOf(bytes: Bytes): unknown {
  try {
    return JSON.parse(text(bytes));
  } catch {
    throw new Unconvertible('its entry is not JSON');
  }
}

export class Stored {
  readonly #fields: Json;
  readonly #prefix: string;
  readonly #taken = new Set<string>();
  readonly #inner = new Map<string, Stored>();

  constructor(value: unknown, prefix = '') {
    if (!isObject(value)) throw new Unconvertible(`${prefix.slice(0, -1) || 'its entry'} is not an object`);
    this.#fields = value;
    this.#prefix = prefix;
  }

  names(): readonly string[] {
    return Object.keys(this.#fields);
  }

  /** Whether the field is present and not null. It does not take the field. */
  has(name: string): boolean {
    return Object.hasOwn(this.#fields, name) && this.#fields[name] !== null;
  }

  /** Unchecked; undefined when it is absent or null. */
  raw(name: string): unknown {
    this.#taken.add(name);
    return this.has(name) ? this.#fields[name] : undefined;
  }

  /** Takes fields that restrict nothing, or repeat others, without reading them. */
  ignore(...names: readonly string[]): this {
    for (const name of names) this.#taken.add(name);
    return this;
  }

  text(name: string): string {
    const value = this.raw(name) ?? '';
    return typeof value === 'string' ? value : this.#refuse(name, 'a string');
  }

  /** The first choice stands for an empty string. */
  choice<const T extends string>(name: string, choices: readonly [T, ...T[]]): T {
    const value = this.text(name) || choices[0];
    return choices.find((one) => one === value) ?? this.#refuse(name, `one of ${choices.join(', ')}`);
  }

  number(name: string): number {
    const value = this.raw(name) ?? 0;
    return typeof value === 'number' && Number.isFinite(value) ? value : this.#refuse(name, 'a number');
  }

  flag(name: string): boolean {
    const value = this.raw(name) ?? false;
    return typeof value === 'boolean' ? value : this.#refuse(name, 'a boolean');
  }

  texts(name: string): readonly string[] {
    const value = this.raw(name) ?? [];
    return Array.isArray(value) && value.every(isText) ? value : this.#refuse(name, 'a list of strings');
  }

  /** A `map[string]string`. */
  pairs(name: string): Readonly<Record<string, string>> {
    const value = this.raw(name) ?? {};
    if (!isObject(value) || !Object.values(value).every(isText))
      return this.#refuse(name, 'a map of strings');
    // Each value was checked.
    return value as Readonly<Record<string, string>>;
  }

  /** A `[]byte`. */
  bytes(name: string): Bytes {
    return fromBase64(this.text(name)) ?? this.#refuse(name, 'base64');
  }

  /** A `time.Duration`. It is rounded up, because 0 means "no limit". */
  ms(name: string): number {
    return Math.ceil(this.number(name) / NS_PER_MS);
  }

  /** Like `ms`, in seconds, for a request body. */
  seconds(name: string): number {
    return Math.ceil(this.ms(name) / 1000);
  }

  /** A `time.Time` in ms since 1970; undefined for Go's zero time. */
  time(name: string): number | undefined {
    const value = this.text(name) || ZERO_TIME;
    const time = RFC_3339.test(value) ? Date.parse(value) : Number.NaN;
    if (Number.isNaN(time)) return this.#refuse(name, 'a time');
    return value.startsWith('000') ? undefined : time;
  }

  /** Its fields must be taken too. */
  object(name: string): Stored {
    return this.#innerAt(name, this.raw(name) ?? {});
  }

  objects(name: string): readonly Stored[] {
    const value = this.raw(name) ?? [];
    if (!Array.isArray(value)) return this.#refuse(name, 'a list');
    return value.map((one, at) => this.#innerAt(`${name}.${at}`, one));
  }

  /** Takes all other fields, for a request body in which they have the same name and unit. */
  rest(): Json {
    const names = this.names().filter((name) => !this.#taken.has(name) && this.has(name));
    return Object.fromEntries(names.map((name) => [name, this.raw(name)]));
  }

  /** Returns the object as it was stored. It takes no field. */
  all(): Json {
    return this.#fields;
  }

  /** Throws Unconvertible if a field is set and was never taken, here or in a nested object. */
  mustBeTaken(): void {
    const left = this.#left();
    if (left.length > 0)
      throw new Unconvertible(
        `Holdfast does not know the stored field ${left.join(', ')}, and the item could be less restricted without it`,
      );
  }

  #left(): readonly string[] {
    const own = this.names().filter((name) => !this.#taken.has(name) && !isZero(this.#fields[name]));
    return [
      ...own.map((name) => this.#prefix + name),
      ...[...this.#inner.values()].flatMap((one) => one.#left()),
    ];
  }

  #innerAt(name: string, value: unknown): Stored {
    return this.#inner.getOrInsertComputed(name, () => new Stored(value, `${this.#prefix}${name}.`));
  }

  #refuse(name: string, expected: string): never {
    throw new Unconvertible(`the stored field ${this.#prefix}${name} is not ${expected}`);
  }
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isZero(value: unknown, depth = 0): boolean {
  if (Array.isArray(value)) return value.length === 0;
  if (!isObject(value)) return !value || value === ZERO_TIME;
  return depth < DEPTH_MAX && Object.values(value).every((inner) => isZero(inner, depth + 1));
}
