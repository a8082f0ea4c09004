/** The operator's checks in a drill: requests to the copy, and what their responses must contain. No result quotes a value. */
import { type DrillCheck, signedText } from '@holdfast/api/drill';
import { pastedText, withoutBom } from '@holdfast/api/text';
import { isObject } from '@holdfast/api/values';
import { EMPTY, tryText, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { tryParseJson } from '../../base/json.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Json } from '../../model/logical/request.ts';
import type { CopyRequest, CopyResponse } from '../deps.ts';

export type Check = {
  readonly path: string;
  readonly name?: string;
  readonly method?: string;
  readonly body?: Json;
  readonly token?: string;
  readonly namespace?: string;
  readonly status?: number;
  /** The expected values by their path in the response, such as `data.data.user`. */
  readonly expect?: Json;
};

type Result = Pick<DrillCheck, 'name' | 'passed'> & Partial<Pick<DrillCheck, 'detail' | 'duration_ms'>>;

const CHECKS_MAX = 1000;
const TEXT_CHARACTERS_MAX = 200;
const METHODS = ['GET', 'LIST', 'POST', 'PUT', 'PATCH', 'DELETE'];

const KINDS = {
  'a text': (value: unknown) => typeof value === 'string',
  'a whole number': Number.isSafeInteger,
  'true or false': (value: unknown) => typeof value === 'boolean',
  'an object': isObject,
} as const;

type Shape<T> = Readonly<Record<keyof T, keyof typeof KINDS>>;

const CHECK: Shape<Check> = {
  path: 'a text',
  name: 'a text',
  method: 'a text',
  body: 'an object',
  token: 'a text',
  namespace: 'a text',
  status: 'a whole number',
  expect: 'an object',
};
const RESULT: Shape<Result> = {
  name: 'a text',
  passed: 'true or false',
  detail: 'a text',
  duration_ms: 'a whole number',
};

/** Parses a list of checks, or its JSON text. Throws Refusal 400 that names the check and the invalid field. */
export function parseChecks(given: unknown): readonly Check[] {
  const checks = listOf<Check>('check', given, CHECK, ['path']) ?? [];
  const wrong = checks.findIndex((check) => !METHODS.includes(methodOf(check)));
  if (wrong >= 0) throw badRequest(`check ${wrong + 1}: method must be one of ${METHODS.join(', ')}`);
  return checks;
}

/** Parses the results that the operator's programs report. Returns undefined if none were given. */
export function parseResults(given: unknown): readonly DrillCheck[] | undefined {
  return listOf<Result>('result', given, RESULT, ['name', 'passed'])?.map(
    ({ name, passed, detail = '', duration_ms = 0 }) => ({
      name: oneLine(name),
      by: 'operator',
      passed,
      detail: oneLine(detail),
      duration_ms,
    }),
  );
}

/** Runs the checks in order. If one returns a token, as a login does, the later ones use it. */
export async function* runChecks(
  env: Env,
  options: { readonly checks: readonly Check[]; readonly token: string },
  send: (request: CopyRequest) => Promise<CopyResponse>,
): AsyncGenerator<DrillCheck> {
  const pace = paceOf(env);
  let { token } = options;
  for (const check of options.checks) {
    const begun = env.clock.monotonic();
    const { status, body } = await send(requestOf(check, pastedText(check.token ?? token)));
    const document = tryParseJson(tryText(body) ?? '');
    const granted = valueAt(document, 'auth.client_token');
    if (typeof granted === 'string' && granted !== '') token = granted;
    const problem = failureOf(check, status, document);
    yield {
      name: oneLine(check.name || `${methodOf(check)} ${check.path.split('?')[0]}`),
      by: 'server',
      passed: problem === undefined,
      detail: oneLine(problem ?? `status ${status}`),
      duration_ms: Math.round(env.clock.monotonic() - begun),
    };
    await pace();
  }
}

function methodOf({ method, body }: Check): string {
  return method?.trim().toUpperCase() || (body === undefined ? 'GET' : 'POST');
}

function requestOf(check: Check, token: string): CopyRequest {
  const method = methodOf(check);
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  return {
    method,
    target: `/v1/${check.path.trim().replace(/^\/(?:v1\/)?/, '')}`,
    headers: {
      'x-vault-token': token,
      'content-type': type,
      ...(check.namespace && { 'x-vault-namespace': check.namespace }),
    },
    body: check.body === undefined ? EMPTY : utf8(JSON.stringify(check.body)),
  };
}

function failureOf(check: Check, status: number, document: unknown): string | undefined {
  if (check.status === undefined ? status >= 300 : status !== check.status) {
    const error = valueAt(document, 'errors.0');
    return `status ${status} instead of ${check.status ?? '2xx'}${typeof error === 'string' ? `: ${error}` : ''}`;
  }
  for (const [fieldPath, expected] of Object.entries(check.expect ?? {})) {
    const found = valueAt(document, fieldPath);
    if (found === undefined) return `the response lacks ${fieldPath}`;
    if (signedText(found) !== signedText(JSON.parse(JSON.stringify(expected))))
      return `${fieldPath} has a different value`;
  }
  return undefined;
}

/** The value at a dotted path. Its last key may contain dots itself, as `tls.crt` does. */
function valueAt(document: unknown, fieldPath: string): unknown {
  if (typeof document !== 'object' || document === null) return undefined;
  const field = (name: string): unknown => Object.getOwnPropertyDescriptor(document, name)?.value;
  const dot = fieldPath.indexOf('.');
  if (dot < 0 || Object.hasOwn(document, fieldPath)) return field(fieldPath);
  return valueAt(field(fieldPath.slice(0, dot)), fieldPath.slice(dot + 1));
}

function listOf<T>(
  noun: string,
  given: unknown,
  shape: Shape<T>,
  required: readonly string[],
): readonly T[] | undefined {
  if (given === undefined || given === null || given === '') return undefined;
  const list = typeof given === 'string' ? tryParseJson(withoutBom(given)) : given;
  if (!Array.isArray(list) || list.length > CHECKS_MAX || !list.every(isObject)) {
    throw badRequest(`${noun}s must be a JSON list of at most ${CHECKS_MAX} objects`);
  }
  const kinds = new Map<string, keyof typeof KINDS>(Object.entries(shape));
  for (const [at, item] of list.entries()) {
    for (const name of [...Object.keys(item), ...required]) {
      const kind = kinds.get(name);
      if (kind !== undefined && KINDS[kind](item[name])) continue;
      const problem = kind === undefined ? `is none of ${[...kinds.keys()].join(', ')}` : `must be ${kind}`;
      throw badRequest(`${noun} ${at + 1}: "${oneLine(name)}" ${problem}`);
    }
  }
  // Every field has the type that the shape names.
  return list as T[];
}

function oneLine(words: string): string {
  return words
    .slice(0, TEXT_CHARACTERS_MAX)
    .toWellFormed()
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
}
