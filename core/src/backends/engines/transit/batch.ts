/**
 * Batch and single-item requests. Each item succeeds or fails by itself. The work proceeds in steps, so that a large batch does
 * not block other requests.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { exactNumberText } from '../../../base/json.ts';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Request, Response } from '../../../model/logical/request.ts';
import { ItemFailure, internalError, userError } from './failure.ts';
import type { KeyType } from './key-type.ts';

/** The maximum items and characters of one step: about 5 ms of work on the main thread. */
const STEP_ITEMS_MAX = 128;
const STEP_LENGTH_MAX: number = 1024 * 1024;
const LARGE_LENGTH_MIN: number = 256 * 1024;

/** One item's fields, by name. `reference` is returned in the response. */
export type Item = {
  readonly texts: Readonly<Record<string, string | undefined>>;
  readonly keyVersion: number;
  readonly reference: string;
};

/** Builds a batch of one item from the request's own fields. */
export function single(texts: Item['texts'], keyVersion = 0): readonly Item[] {
  return [{ texts, keyVersion, reference: '' }];
}

type RequiredField = { readonly name: string; readonly missing: string };

/** Parses `batch_input`, in which every item needs the field `required`. Fails with Vault's message for a malformed item. */
export function batchItems(
  env: Env,
  input: unknown,
  names: readonly string[],
  required?: RequiredField,
  defaultKeyVersion = 0,
): Promise<readonly Item[]> {
  const withDefault = (field: unknown, name: string) =>
    name === 'key_version' && (field ?? 0) === 0 ? defaultKeyVersion : field;
  return readItems(env, input, names, withDefault, required);
}

/** Parses a list of items. `coerce` converts the value of each field. */
async function readItems(
  env: Env,
  input: unknown,
  names: readonly string[],
  coerce: (field: unknown, name: string) => unknown,
  required?: RequiredField,
): Promise<readonly Item[]> {
  if (!Array.isArray(input)) throw unreadable(`source data must be an array or slice, got ${goType(input)}`);
  if (input.length === 0) throw userError('missing batch input to process');
  const problems: string[] = [];
  const known = [...names, 'reference'];
  const items = await mapPaced(input, paceOf(env), (value: unknown, i): Item => {
    if (goType(value) !== 'map[string]interface {}')
      throw unreadable(`[${i}] expected a map, got '${goType(value)}'`);
    const fields = value as Readonly<Record<string, unknown>>;
    const texts: Record<string, string> = {};
    for (const name of known) {
      const field = coerce(fields[name], name);
      if (typeof field === 'string') texts[name] = field;
      else if (field === null && name === 'plaintext') {
        // It would come back from decryption as an empty string.
        problems.push(`'[${i}].${name}' expected type 'string', got unconvertible type '<nil>'`);
      } else if (field !== undefined && field !== null) {
        problems.push(`'[${i}].${name}' expected type 'string', got unconvertible type '${goType(field)}'`);
      }
    }
    if (required !== undefined && !(required.name in fields)) {
      problems.push(`'[${i}].${required.name}' ${required.missing}`);
    }
    const keyVersion = coerce(fields['key_version'], 'key_version') ?? 0;
    if (!Number.isSafeInteger(keyVersion)) {
      problems.push(
        `'[${i}].key_version' expected type 'int', got unconvertible type '${goType(keyVersion)}'`,
      );
    }
    return { texts, keyVersion: Number(keyVersion), reference: texts['reference'] ?? '' };
  });
  if (problems.length > 0) {
    const list = problems.slice(0, ERRORS_REPORTED_MAX).map((problem) => `* ${problem}`);
    throw unreadable(`${problems.length} error(s) decoding:\n\n${list.join('\n')}`);
  }
  return items;
}

/**
 * Parses the items of sign, verify and hmac, which Vault reads as maps of strings. A number counts as its digits, and an item's
 * `key_version` has no effect.
 */
export function textItems(env: Env, input: unknown, names: readonly string[]): Promise<readonly Item[]> {
  return readItems(env, input, names, (field, name) =>
    name === 'key_version' ? 0 : (digitsOf(field) ?? field),
  );
}

function digitsOf(value: unknown): string | undefined {
  return typeof value === 'number' ? String(value) : exactNumberText(value);
}

const ERRORS_REPORTED_MAX = 10;

function unreadable(why: string): ItemFailure {
  return internalError(`failed to parse batch input: ${why}`);
}

/** Returns Go's name for the type of a JSON value. */
function goType(value: unknown): string {
  if (value === null) return 'nil';
  if (Array.isArray(value)) return '[]interface {}';
  if (typeof value === 'number' || exactNumberText(value) !== undefined) return 'json.Number';
  return typeof value === 'object'
    ? 'map[string]interface {}'
    : typeof value === 'boolean'
      ? 'bool'
      : 'string';
}

/** Returns the result of `work`, or its ItemFailure. Any other error fails the whole request. */
export function attempt<T>(work: () => T): T | ItemFailure {
  try {
    return work();
  } catch (failure) {
    if (failure instanceof ItemFailure) return failure;
    throw failure;
  }
}

/**
 * Runs `work` for all items concurrently, with each item's failure in its position. It yields to other requests between starts:
 * deriving a key pair takes half a millisecond of the main thread.
 */
export async function attemptAll<I, T>(
  env: Env,
  items: readonly I[],
  work: (item: I) => Promise<T>,
): Promise<readonly (T | ItemFailure)[]> {
  const pace = paceOf(env);
  const started: Promise<{ readonly value: T } | { readonly failure: unknown }>[] = [];
  for (const item of items) {
    started.push(
      work(item).then(
        (value) => ({ value }),
        (failure: unknown) => ({ failure }),
      ),
    );
    await pace();
  }
  return (await Promise.all(started)).map((outcome) => {
    if ('value' in outcome) return outcome.value;
    if (outcome.failure instanceof ItemFailure) return outcome.failure;
    throw outcome.failure;
  });
}

/** Runs `work` over all items in steps, and returns the results in order. Stops early if the request is aborted. */
export async function inSteps<T>(
  env: Env,
  items: readonly Item[],
  signal: Signal | undefined,
  work: (step: readonly Item[], from: number) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const done: T[] = [];
  const pace = paceOf(env);
  while (done.length < items.length) {
    if (signal?.aborted) throw new Refusal(503, 'the operation was cancelled');
    let end = done.length;
    let characters = 0;
    while (end < items.length && end - done.length < STEP_ITEMS_MAX && characters < STEP_LENGTH_MAX) {
      characters += lengthOf(items[end] as Item);
      end += 1;
    }
    done.push(...(await work(items.slice(done.length, end), done.length)));
    await pace();
  }
  return done;
}

/** Whether these items keep the threads busy for more than a moment. */
export function isLarge(items: readonly Item[]): boolean {
  return (
    items.length > STEP_ITEMS_MAX || items.reduce((sum, item) => sum + lengthOf(item), 0) > LARGE_LENGTH_MIN
  );
}

/** The number of private key operations that take about a millisecond together. With other types a single one takes longer. */
const BRIEF_ITEMS_MAX: { readonly [type in KeyType]?: number } = {
  ed25519: 32,
  'ecdsa-p256': 32,
  'ecdsa-p384': 1,
  'rsa-2048': 1,
};

/** Whether signing or decrypting these items takes too long for a transaction. */
export function usesPrivateKeyLong(type: KeyType, items: readonly Item[]): boolean {
  return items.length > (BRIEF_ITEMS_MAX[type] ?? 0) || isLarge(items);
}

/** Whether a request is large by its item count alone, which is known before the items are parsed. */
export function hasManyItems({ body }: Request): boolean {
  const input = body['batch_input'];
  return Array.isArray(input) && input.length > STEP_ITEMS_MAX;
}

function lengthOf({ texts }: Item): number {
  let characters = 0;
  for (const name in texts) characters += texts[name]?.length ?? 0;
  return characters;
}

/** The response status of a batch in which items failed. */
export type Strictness =
  /** 200; the items carry the errors. */
  | 'lenient'
  /** 400 or 500, or the status that the caller requested if other items succeeded. */
  | { readonly partialFailureCode: number | undefined };

/** Builds the response for one item, or for a batch. `failureFields` is what a failed item has besides its error. */
export async function itemsResponse(
  env: Env,
  isBatch: boolean,
  items: readonly Item[],
  results: readonly (Readonly<Record<string, unknown>> | ItemFailure)[],
  strictness: Strictness,
  failureFields: Readonly<Record<string, unknown>> = {},
): Promise<Response> {
  if (!isBatch) {
    const [result] = results;
    if (result instanceof ItemFailure) throw result;
    return { data: { ...result } };
  }
  const batch_results = await mapPaced(results, paceOf(env), (result, i) => {
    // A field after a spread takes V8 several times as long.
    const shown: Record<string, unknown> = {};
    Object.assign(shown, result instanceof ItemFailure ? { ...failureFields, error: result.text } : result);
    shown['reference'] = items[i]?.reference ?? '';
    return shown;
  });
  const failures = results.filter((result) => result instanceof ItemFailure);
  if (failures.length === 0 || strictness === 'lenient') return { data: { batch_results } };
  const status = failures.some((failure) => failure.status === 400) ? 400 : 500;
  const wanted = strictness.partialFailureCode;
  if (wanted === undefined || failures.length === results.length) return { status, data: { batch_results } };
  if (wanted >= 200 && wanted <= 599) return { status: wanted, data: { batch_results } };
  return {
    status,
    data: { batch_results },
    warnings: [
      `invalid HTTP response code override from partial_failure_response_code, reverting to ${status}`,
    ],
  };
}
