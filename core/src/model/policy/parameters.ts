/**
 * Checks `allowed_parameters`, `denied_parameters` and `required_parameters` against the parameters of a request.
 *
 * The request's value and the policy's values are both parsed as the handler parses them, so two spellings of one value (`1h`,
 * `3600`) get the same decision. If it is unclear how the handler parses a value, `denied_parameters` match loosely and
 * `allowed_parameters` match strictly.
 */

import { isObject } from '@holdfast/api/values';
import { exactNumberText } from '../../base/json.ts';
import { parseDuration } from '../../base/time.ts';

export type ParameterValues = ReadonlyMap<string, readonly unknown[]>;

export type ParameterConstraints = {
  /** By lower-case name; an empty list allows (or denies) any value; undefined sets no bound. */
  readonly allowedParameters: ParameterValues | undefined;
  readonly deniedParameters: ParameterValues | undefined;
  readonly requiredParameters: readonly string[];
};

/** How a handler reads a declared field. */
export type FieldReader = {
  /** All names of the field, old ones included. */
  readonly names: readonly string[];
  /** The name that replaced the others. */
  readonly current: string;
  /** `items` may be allowed one by one; `pairs` are the fields of an object, which is allowed only whole. */
  readonly kind: 'one' | 'items' | 'pairs';
  /** True if an empty list grants nothing. In most fields it lifts a restriction instead. */
  readonly isEmptyHarmless: boolean;
  /** Parses a value to one canonical text for each item or pair. Undefined for a value that the handler refuses. */
  read(value: unknown): readonly string[] | undefined;
};

export type Parameter = {
  readonly name: string;
  readonly value: unknown;
  /**
   * How the handler parses it. Undefined for a field of free-form data, such as a KV secret, and for one that the handler
   * ignores.
   */
  readonly reading?: FieldReader | undefined;
  /** Set if it comes from the path or from an item of a batch. Only constraints that name it apply. */
  readonly isIndirect?: boolean;
};

/** Returns the fields of a free-form request body as parameters. */
export function plainParameters(body: Readonly<Record<string, unknown>>): readonly Parameter[] {
  return Object.entries(body).map(([name, value]) => ({ name, value }));
}

/** Whether the required parameters are there, and no others than the allowed ones. */
export function namesPermitted(constraints: ParameterConstraints, parameters: readonly Parameter[]): boolean {
  const { allowedParameters: allowed, deniedParameters: denied, requiredParameters } = constraints;
  const given = parameters.filter(({ isIndirect }) => !isIndirect);
  // A handler takes null for a field that was not given.
  const isGiven = (wanted: string) =>
    given.some(({ name, value, reading }) => name === wanted.toLowerCase() && (value !== null || !reading));
  if (!requiredParameters.every(isGiven)) return false;
  if (denied?.has('*')) return given.length === 0;
  if (allowed === undefined || allowed.size === 0 || allowed.has('*')) return true;
  return given.every(({ name }) => allowed.has(name.toLowerCase()));
}

/** Whether each value is within the constraints that name its parameter, by any of its names. */
export function valuesPermitted(
  constraints: ParameterConstraints,
  parameters: readonly Parameter[],
): boolean {
  const { allowedParameters: allowed, deniedParameters: denied } = constraints;
  return parameters.every((parameter) => {
    const own = parameter.name.toLowerCase();
    const names = parameter.reading?.names ?? [own];
    const lists = (of: ParameterValues | undefined, by: readonly string[]) =>
      by.map((name) => of?.get(name)).filter((listed) => listed !== undefined);
    // Denying a legacy name altogether does not deny the field's current name.
    const banning = own === parameter.reading?.current ? [own] : names;
    return (
      !lists(denied, banning).some((listed) => listed.length === 0) &&
      !lists(denied, names).some((listed) => listed.length > 0 && isDenied(parameter, listed)) &&
      lists(allowed, allowed?.has(own) ? [own] : names).every(
        (listed) => listed.length === 0 || isAllowed(parameter, listed),
      )
    );
  });
}

/** JSON with sorted fields, so that equal values have equal texts. A string, number or boolean is its own text. */
export function valueText(value: unknown): string {
  if (typeof value === 'string') return value;
  return exactNumberText(value) ?? canonical(value);
}

/** Whether the whole value is listed, or each of its items is. An empty list that lifts a restriction has to be listed itself. */
function isAllowed({ value, reading }: Parameter, listed: readonly unknown[]): boolean {
  const isListed = (one: unknown) => listed.some((entry) => sameValue(entry, one));
  const items = reading?.read(value);
  if (reading === undefined || items === undefined)
    return isListed(value) || (Array.isArray(value) && value.length > 0 && value.every(isListed));
  if (reading.kind === 'one' && isListed(value)) return true;
  const entries = listed.map((entry) => reading.read(entry)).filter((entry) => entry !== undefined);
  const fits = (pattern: string, item: string) =>
    reading.kind === 'pairs' ? pattern === item : textMatches(pattern, item);
  const isWhole = (entry: readonly string[]) =>
    entry.length === items.length &&
    entry.every((pattern) => items.some((item) => fits(pattern, item))) &&
    items.every((item) => entry.some((pattern) => fits(pattern, item)));
  if (entries.some(isWhole)) return true;
  const single = reading.kind === 'items' ? entries.filter((entry) => entry.length === 1).flat() : [];
  if (items.length === 0) return reading.isEmptyHarmless && value !== null;
  return items.every((item) => single.some((pattern) => textMatches(pattern, item)));
}

/** Whether the value is listed, or contains all items of a listed one. */
function isDenied({ value, reading }: Parameter, listed: readonly unknown[]): boolean {
  const parts = [value].flat().flatMap((one) => [valueText(one), ...commaParts(one)]);
  const items = reading?.read(value);
  const texts = [...parts, ...(items ?? [])];
  const holds = (pattern: string) =>
    texts.some(reading ? looseMatcher(pattern) : (text) => textMatches(pattern, text));
  return listed.some((entry) => {
    if (sameValue(entry, value) || holds(valueText(entry))) return true;
    const wanted = reading?.read(entry);
    return wanted !== undefined && (wanted.length === 0 ? items?.length === 0 : wanted.every(holds));
  });
}

function commaParts(value: unknown): readonly string[] {
  return typeof value === 'string' && value.includes(',') ? value.split(',').map((part) => part.trim()) : [];
}

/**
 * Returns a matcher that ignores surrounding space and case, and compares durations by value. Many handlers do one of these, and
 * a denial must hold for all of them.
 */
function looseMatcher(pattern: string): (text: string) => boolean {
  const folded = pattern.trim().toLowerCase();
  const ms = folded === '' ? undefined : parseDuration(folded);
  return (text) =>
    textMatches(folded, text.trim().toLowerCase()) ||
    (ms !== undefined && text !== '' && parseDuration(text) === ms);
}

function sameValue(listed: unknown, value: unknown): boolean {
  if (typeof listed === 'string' && typeof value === 'string') return textMatches(listed, value);
  const number = exactNumberText(value);
  if (number !== undefined) return typeof listed === 'number' && listed === Number(number);
  return canonical(listed) === canonical(value);
}

/** A `*` at the beginning, the end or both ends of a pattern of two characters or more matches anything. */
function textMatches(pattern: string, value: string): boolean {
  if (pattern.length < 2) return pattern === value;
  const open = pattern.startsWith('*');
  const close = pattern.endsWith('*');
  if (open && close) return value.includes(pattern.slice(1, -1));
  if (open) return value.endsWith(pattern.slice(1));
  if (close) return value.startsWith(pattern.slice(0, -1));
  return pattern === value;
}

function canonical(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    isObject(inner) ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1))) : inner,
  );
}
