/**
 * The model of a form, derived from an endpoint's declaration: its fields, the user's input, the validation errors, and the
 * values to send. Pure.
 */

import type { Endpoint, Field } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import { tokenText } from '../components/pasted.ts';
import { namesIn } from './choices.ts';

export type FormField = { readonly name: string; readonly field: Field };

/** The content of the inputs: text, or a checkbox state. */
export type FormInput = Readonly<Record<string, string | boolean>>;

export type FieldErrors = Readonly<Record<string, string>>;

/**
 * Returns the fields to show. With `names`, these are exactly the named fields, in that order. Otherwise they are all declared
 * fields except deprecated ones and path parameters, which the page supplies.
 */
export function formFields(endpoint: Endpoint, names?: readonly string[]): readonly FormField[] {
  if (names !== undefined) {
    return names.map((name) => {
      const field = endpoint.fields[name];
      if (field === undefined) throw new Error(`${endpoint.path} has no field ${name}`);
      return { name, field };
    });
  }
  return Object.entries(endpoint.fields)
    .filter(([, field]) => field.deprecated !== true && field.in !== 'path')
    .map(([name, field]) => ({ name, field }));
}

/** Returns the initial input: the value in `given` if there is one, and otherwise the declared default. */
export function initialInput(
  fields: readonly FormField[],
  given: Readonly<Record<string, unknown>> = {},
): FormInput {
  return Object.fromEntries(
    fields.map(({ name, field }) => {
      const value = given[name] ?? field.default;
      return [name, field.type === 'bool' ? value === true : shownValue(value, field)];
    }),
  );
}

function shownValue(value: unknown, field: Field): string {
  if (value === undefined || value === null) return '';
  // Show 0 explicitly, because an empty field would mean the non-zero default.
  if (value === 0 && Number.parseInt(String(field.default), 10) > 0) return '0';
  // For numbers, declarations and responses use 0 for "unset".
  if (value === 0 && field.type === 'int') return '';
  if ((value === 0 || value === '0s') && field.type === 'duration') return '';
  // In a `whole` list, entries are not split at commas or line breaks. Several such entries are therefore shown as JSON.
  if (Array.isArray(value) && field.whole && value.length > 1) return JSON.stringify(value, null, 2);
  if (Array.isArray(value) && field.type !== 'any') return value.join('\n');
  if (typeof value === 'object') {
    if (Object.keys(value).length === 0) return '';
    const pairs = Object.entries(value).map(([key, entry]) => [key, String(entry)]);
    const text = pairs.map((pair) => pair.join('=')).join('\n');
    // The name=value format cannot represent line breaks, leading or trailing spaces, or = in a name. Such values are shown as
    // JSON.
    const fitsLines = field.type === 'kvpairs' && JSON.stringify(pairsIn(text)) === JSON.stringify(pairs);
    return fitsLines ? text : JSON.stringify(value, null, 2);
  }
  if (field.type === 'duration' && typeof value === 'number') return shownDuration(value);
  return String(value);
}

/** Formats `3600` as `1h`, in the largest unit that leaves no remainder. */
export function shownDuration(seconds: number): string {
  if (seconds % 3_600 === 0) return `${seconds / 3_600}h`;
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`;
}

/** Names of fields that hold a token or key. Public and private keys are excluded, because PEM and SSH formats contain spaces. */
const TOKEN = /(?:^|(?<!^public|^private)_)(?:token|key|otp|nonce|jwt|secret_id)$/;

/** Cleans typed or pasted input: a token or key is stripped of surrounding text. */
export function cleanInput(name: string, text: string): string {
  return TOKEN.test(name) && !text.includes('-----BEGIN ') ? tokenText(text) : text;
}

/**
 * Validates the input, and returns the errors by field; empty when the form can be sent. `required` adds to the declaration's
 * required fields.
 */
export function validateInput(
  fields: readonly FormField[],
  typed: FormInput,
  required: readonly string[] = [],
): FieldErrors {
  const errors: Record<string, string> = {};
  for (const { name, field } of fields) {
    const value = typed[name];
    const empty = value === undefined || value === '' || value === false;
    const must = field.required === true || required.includes(name);
    const wrong = empty
      ? must
        ? 'This field is required.'
        : undefined
      : typeof value === 'string'
        ? textError(value, field)
        : undefined;
    if (wrong !== undefined) errors[name] = wrong;
  }
  return errors;
}

const DURATION = /^(?:\d+|(?:\d+(?:\.\d+)?(?:ns|us|ms|s|m|h|d))+)$/;

function textError(text: string, field: Field): string | undefined {
  switch (field.type) {
    case 'int':
      return /^-?\d+$/.test(text.trim()) ? undefined : 'Enter a whole number.';
    case 'duration':
      return DURATION.test(text.trim()) ? undefined : 'Enter a duration, such as 30m, 8h or 90s.';
    case 'kvpairs':
      if (isJsonPairs(text)) return textError(text, { ...field, type: 'map' });
      return lines(text).every((line) => line.indexOf('=') > 0)
        ? undefined
        : 'Write one name=value per line.';
    case 'map':
      return isObject(parsed(text)) ? undefined : 'Enter a JSON object, such as {"name": "value"}.';
    case 'any':
      return parsed(text) === undefined ? 'This is not valid JSON.' : undefined;
    default:
      return undefined;
  }
}

/** Undefined when it is no JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isJsonPairs(text: string): boolean {
  return /^\s*\{\s*["}]/.test(text);
}

function pairsIn(text: string): readonly (readonly [string, string])[] {
  return lines(text).map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]);
}

function lines(text: string): readonly string[] {
  return text
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

/**
 * Returns the values to send. Untouched fields are omitted, so the server's defaults apply; a field that was emptied is sent
 * empty. Call it only when `validateInput` has found no error.
 */
export function valuesToSend(
  fields: readonly FormField[],
  typed: FormInput,
  initial: FormInput,
): Readonly<Record<string, unknown>> {
  const values: Record<string, unknown> = {};
  for (const { name, field } of fields) {
    const value = typed[name];
    if (value === undefined) continue;
    const untouched = value === initial[name];
    if (typeof value === 'boolean') {
      if (value || !untouched || field.default === true) values[name] = value;
    } else if (value.trim() !== '' || (!untouched && initial[name] !== '')) {
      values[name] = sentValue(value, field);
    }
  }
  return values;
}

const PEM = /-----BEGIN [\s\S]*?-----END [^-]*-----/g;

function sentValue(text: string, field: Field): unknown {
  switch (field.type) {
    case 'int':
      return Number(text.trim());
    case 'duration':
      return text.trim();
    case 'list':
      if (field.whole) return Array.isArray(parsed(text)) ? parsed(text) : text;
      // A key or certificate has lines of its own.
      return text.match(PEM) ?? namesIn(text);
    case 'kvpairs':
      return isJsonPairs(text) ? parsed(text) : Object.fromEntries(pairsIn(text));
    case 'map':
      return JSON.parse(text || '{}') as unknown;
    case 'any':
      return JSON.parse(text) as unknown;
    default:
      return text;
  }
}
