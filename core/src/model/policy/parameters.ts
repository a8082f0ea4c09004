/**
 * Checks `allowed_parameters`, `denied_parameters` and `required_parameters` against the parameters of a request.
 *
 * The request's value and the policy's values are both parsed as the handler parses them, so two spellings of one value (`1h`,
 * `3600`) get the same decision. If it is unclear how the handler parses a value, `denied_parameters` match loosely and
 * `allowed_parameters` match strictly.
 *
 * A check compares each value of the request with each listed one, so all of it is metered.
 */

import { searchSteps } from '@holdfast/api/glob';
import { isObject } from '@holdfast/api/values';
import { exactNumberText } from '../../base/json.ts';
import type { StepMeter } from '../../base/step-meter.ts';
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

/** One check of a request's values. */
type Check = {
  readonly spend: StepMeter;
  /** Parses a policy's values as a handler does. The items of a batch share the result. */
  readonly read: (listed: readonly unknown[], reading: FieldReader) => readonly Items[];
};

type Items = ReturnType<FieldReader['read']>;

/** Steps for one parameter, for parsing one value as a handler does, and for writing one value as JSON. */
const PARAMETER_STEPS = 8;
const READ_STEPS = 40;
const JSON_STEPS = 8;

/** Returns the fields of a free-form request body as parameters. */
export function plainParameters(body: Readonly<Record<string, unknown>>): readonly Parameter[] {
  return Object.entries(body).map(([name, value]) => ({ name, value }));
}

/** Whether the required parameters are there, and no others than the allowed ones. */
export function namesPermitted(
  constraints: ParameterConstraints,
  parameters: readonly Parameter[],
  spend: StepMeter,
): boolean {
  const { allowedParameters: allowed, deniedParameters: denied, requiredParameters } = constraints;
  const given = parameters.filter(({ isIndirect }) => !isIndirect);
  const isGiven = (wanted: string) => {
    spend(1 + (given.length >> 1) + (wanted.length >> 4));
    const lower = wanted.toLowerCase();
    // A handler takes null for a field that was not given.
    return given.some(({ name, value, reading }) => name === lower && (value !== null || !reading));
  };
  if (!requiredParameters.every(isGiven)) return false;
  if (denied?.has('*')) return given.length === 0;
  if (allowed === undefined || allowed.size === 0 || allowed.has('*')) return true;
  return given.every(({ name }) => allowed.has(name.toLowerCase()));
}

/** Whether each value is within the constraints that name its parameter, by any of its names. */
export function valuesPermitted(
  constraints: ParameterConstraints,
  parameters: readonly Parameter[],
  spend: StepMeter,
): boolean {
  const { allowedParameters: allowed, deniedParameters: denied } = constraints;
  spend(PARAMETER_STEPS * parameters.length);
  const check = checkOf(spend);
  return parameters.every((parameter) => {
    const own = parameter.name.toLowerCase();
    const names = parameter.reading?.names ?? [own];
    if (
      !names.some((name) => allowed?.has(name) || denied?.has(name)) &&
      !allowed?.has(own) &&
      !denied?.has(own)
    )
      return true;
    const lists = (of: ParameterValues | undefined, by: readonly string[]) =>
      by.map((name) => of?.get(name)).filter((listed) => listed !== undefined);
    // Denying a legacy name altogether does not deny the field's current name.
    const banning = own === parameter.reading?.current ? [own] : names;
    return (
      !lists(denied, banning).some((listed) => listed.length === 0) &&
      !lists(denied, names).some((listed) => listed.length > 0 && isDenied(parameter, listed, check)) &&
      lists(allowed, allowed?.has(own) ? [own] : names).every(
        (listed) => listed.length === 0 || isAllowed(parameter, listed, check),
      )
    );
  });
}

/** JSON with sorted fields, so that equal values have equal texts. A string, number or boolean is its own text. */
export function valueText(value: unknown, spend?: StepMeter): string {
  if (typeof value === 'string') return value;
  return exactNumberText(value) ?? canonical(value, spend);
}

function checkOf(spend: StepMeter): Check {
  const known = new Map<readonly unknown[], { reading: FieldReader; entries: readonly Items[] }>();
  return {
    spend,
    read(listed, reading) {
      const last = known.get(listed);
      if (last?.reading === reading) return last.entries;
      const entries = listed.map((entry) => {
        spend(READ_STEPS + valueText(entry, spend).length);
        return reading.read(entry);
      });
      known.set(listed, { reading, entries });
      return entries;
    },
  };
}

/** Whether the whole value is listed, or each of its items is. An empty list that lifts a restriction has to be listed itself. */
function isAllowed(
  { value, reading }: Parameter,
  listed: readonly unknown[],
  { spend, read }: Check,
): boolean {
  const isListed = (one: unknown) => listed.some(sameAs(one, spend));
  const items = reading?.read(value);
  if (reading === undefined || items === undefined)
    return isListed(value) || (Array.isArray(value) && value.length > 0 && value.every(isListed));
  if (reading.kind === 'one' && isListed(value)) return true;
  spend(listed.length);
  const entries = read(listed, reading).filter((entry) => entry !== undefined);
  const fits = (pattern: string, item: string) =>
    reading.kind === 'pairs' ? isSameText(pattern, item, spend) : textMatches(pattern, item, spend);
  const isWhole = (entry: readonly string[]) =>
    entry.length === items.length &&
    entry.every((pattern) => items.some((item) => fits(pattern, item))) &&
    items.every((item) => entry.some((pattern) => fits(pattern, item)));
  if (entries.some(isWhole)) return true;
  const single = reading.kind === 'items' ? entries.filter((entry) => entry.length === 1).flat() : [];
  if (items.length === 0) return reading.isEmptyHarmless && value !== null;
  return items.every((item) => single.some((pattern) => textMatches(pattern, item, spend)));
}

/** Whether the value is listed, or contains all items of a listed one. */
function isDenied(
  { value, reading }: Parameter,
  listed: readonly unknown[],
  { spend, read }: Check,
): boolean {
  const parts = [value].flat().flatMap((one) => [valueText(one, spend), ...commaParts(one, spend)]);
  const items = reading?.read(value);
  const texts = [...new Set([...parts, ...(items ?? [])])];
  const holds = reading
    ? looseMatcher(texts, spend)
    : (pattern: string) => texts.some((text) => textMatches(pattern, text, spend));
  const isSame = sameAs(value, spend);
  const entries = reading && read(listed, reading);
  return listed.some((entry, at) => {
    if (isSame(entry) || holds(valueText(entry, spend))) return true;
    const wanted = entries?.[at];
    return wanted !== undefined && (wanted.length === 0 ? items?.length === 0 : wanted.every(holds));
  });
}

function commaParts(value: unknown, spend: StepMeter): readonly string[] {
  if (typeof value !== 'string') return [];
  for (let at = value.indexOf(','); at >= 0; at = value.indexOf(',', at + 1)) spend(PARAMETER_STEPS);
  return value.includes(',') ? value.split(',').map((part) => part.trim()) : [];
}

/**
 * Returns whether a pattern matches one of `texts`, if surrounding space and case are ignored, and durations are compared by
 * value. Many handlers do one of these, and a denial must hold for all of them.
 */
function looseMatcher(texts: readonly string[], spend: StepMeter): (pattern: string) => boolean {
  const fold = (text: string) => {
    spend(1 + (text.length >> 4));
    return text.trim().toLowerCase();
  };
  const durationOf = (text: string) => {
    // Of the texts that do not begin like a number, only a blank one is a duration.
    if (text === '' || !/^[\s\d.+-]/.test(text)) return undefined;
    spend(PARAMETER_STEPS + text.length);
    return parseDuration(text);
  };
  const folded = texts.map(fold);
  let durations: ReadonlySet<number | undefined> | undefined;
  return (given) => {
    const pattern = fold(given);
    if (folded.some((text) => textMatches(pattern, text, spend))) return true;
    const ms = durationOf(pattern);
    if (ms === undefined) return false;
    durations ??= new Set(texts.map(durationOf));
    return durations.has(ms);
  };
}

/** Returns whether a listed value matches `value`. */
function sameAs(value: unknown, spend: StepMeter): (listed: unknown) => boolean {
  const digits = exactNumberText(value);
  const plain = digits === undefined ? value : Number(digits);
  let json: string | undefined;
  return (listed) => {
    if (typeof listed === 'string' && typeof plain === 'string') return textMatches(listed, plain, spend);
    spend(1);
    if (typeof listed !== 'object' || typeof plain !== 'object') return listed === plain;
    json ??= canonical(plain, spend);
    return canonical(listed, spend) === json;
  };
}

/** A `*` at the beginning, the end or both ends of a pattern of two characters or more matches anything. */
function textMatches(pattern: string, value: string, spend: StepMeter): boolean {
  const open = pattern.startsWith('*');
  const close = pattern.endsWith('*');
  if (pattern.length < 2 || !(open || close)) return isSameText(pattern, value, spend);
  spend(open && close ? searchSteps(pattern.length - 2, value.length) : 1 + (pattern.length >> 4));
  if (open && close) return value.includes(pattern.slice(1, -1));
  return open ? value.endsWith(pattern.slice(1)) : value.startsWith(pattern.slice(0, -1));
}

function isSameText(a: string, b: string, spend: StepMeter): boolean {
  spend(1 + (a.length >> 6));
  return a === b;
}

function canonical(value: unknown, spend: StepMeter | undefined): string {
  return JSON.stringify(value, (name, inner: unknown) => {
    spend?.(JSON_STEPS + ((name.length + (typeof inner === 'string' ? inner.length : 0)) >> 4));
    return isObject(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner;
  });
}
