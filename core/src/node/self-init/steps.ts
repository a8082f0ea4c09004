/** A `request` block of an `initialize` stanza, and the API request that it becomes. */
import type { OperationName } from '@holdfast/api';
import { isObject, messageOf, parseBool } from '@holdfast/api/values';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { badRequest } from '../../base/refusal.ts';
import { parseDuration } from '../../base/time.ts';
import type { Json, Request } from '../../model/logical/request.ts';
import {
  checkSources,
  evaluate,
  isSource,
  type Machine,
  needsNoRequest,
  type Sources,
  sourcesIn,
} from './values.ts';

export type Step = {
  /** `block.request`. */
  readonly name: string;
  /** The `when` of its block, and its own. */
  readonly conditions: readonly unknown[];
  /** Those of `STEP_FIELDS`, as written. */
  readonly fields: Json;
};

const OPERATIONS = new Map<unknown, OperationName>([
  ['create', 'update'],
  ...(['read', 'update', 'patch', 'delete', 'list'] as const).map((name) => [name, name] as const),
]);

/** Paths that end the run: they seal the node, or replace the data that has the root token and the marker. */
const ENDS_THE_RUN =
  /^sys\/(seal|step-down|replication\/\w+\/(secondary\/enable|primary\/demote|source\/enable|backup\/restore|follow))\/?$/;

const FIELDS = {
  operation: (value: unknown) =>
    OPERATIONS.get(value) ??
    throwBadRequest(`"operation" must be one of ${[...OPERATIONS.keys()].join(', ')}`),
  path(value: unknown): string {
    const path = typeof value === 'string' ? value.replace(/^\//, '') : '';
    if (/^$|^\/|\/\/|(^|\/)\.\.?(\/|$)|\p{Cc}/u.test(path))
      throwBadRequest('"path" must be an API path such as "sys/auth/userpass"');
    return ENDS_THE_RUN.test(path)
      ? throwBadRequest(`${path} can be called only after the self-initialization`)
      : path;
  },
  token: (value: unknown) =>
    value === undefined || typeof value === 'string' ? value : throwBadRequest('"token" must be a string'),
  data: (value: unknown = {}) => (isObject(value) ? value : throwBadRequest('"data" must be an object')),
  headers: (value: unknown = {}) =>
    isObject(value) ? value : throwBadRequest('"headers" must be an object'),
  allow_failure: (value: unknown = false) => parseBoolField('allow_failure', value),
};

export const STEP_FIELDS: readonly string[] = Object.keys(FIELDS);

/** Validates a step without evaluating it. `earlier` has the names of the steps before it. */
export function checkStep({ conditions, fields }: Step, earlier: ReadonlySet<string>): void {
  checkSources([conditions, fields], earlier);
  for (const condition of conditions) if (!isSource(condition)) parseBoolField('when', condition);
  for (const [name, parse] of Object.entries(FIELDS)) if (!isSource(fields[name])) parse(fields[name]);
}

/**
 * Returns the value sources for a run. Throws if a step certainly needs a variable or file that is missing, so that the run fails
 * while the storage is still empty.
 */
export function checkedSources(steps: readonly Step[], env: Env, machine: Machine): Sources {
  const sources: Sources = { ...machine, env, requests: new Map(), responses: new Map() };
  for (const step of steps) {
    try {
      if (needsNoRequest(step.conditions) && conditionsHold(step, sources))
        evaluate(sourcesIn(step.fields).filter(needsNoRequest), sources);
    } catch (error) {
      throwBadRequest(stepProblem(step, error));
    }
  }
  return sources;
}

export function stepProblem({ name }: Step, error: unknown): string {
  return `initialize request "${name}": ${messageOf(error)}`;
}

/** Whether the `when` conditions of a step hold. */
export function conditionsHold({ conditions }: Step, sources: Sources): boolean {
  return conditions.every((condition) => parseBoolField('when', evaluate(condition, sources)));
}

export function mayFail({ fields }: Step, sources: Sources): boolean {
  return FIELDS.allow_failure(evaluate(fields['allow_failure'], sources));
}

export function requestOf({ fields }: Step, sources: Sources, rootToken: string): Request {
  const given = (name: keyof typeof FIELDS) => evaluate(fields[name], sources);
  const operation = FIELDS.operation(given('operation'));
  const path = FIELDS.path(given('path'));
  const data = FIELDS.data(given('data'));
  const { 'x-vault-token': headerToken, ...headers }: Request['headers'] = Object.fromEntries(
    listsOf(FIELDS.headers(given('headers'))).map(([name, values]) => [
      name.toLowerCase(),
      values.join(', '),
    ]),
  );
  const wrapTtl = headers['x-vault-wrap-ttl'];
  const hasBody = operation === 'update' || operation === 'patch';
  return {
    id: uuid(sources.env.entropy),
    operation,
    path: operation === 'list' && !path.endsWith('/') ? `${path}/` : path,
    body: hasBody ? data : {},
    query: hasBody ? {} : Object.fromEntries(listsOf(data)),
    token: (FIELDS.token(given('token')) ?? headerToken ?? rootToken) || undefined,
    wrapTtlMs: wrapTtl
      ? (parseDuration(wrapTtl) ?? throwBadRequest('X-Vault-Wrap-TTL must be a duration'))
      : undefined,
    wrapFormat: 'token',
    remoteAddress: '127.0.0.1',
    remotePort: 0,
    headers,
    listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
  };
}

function listsOf(object: Json): readonly (readonly [string, readonly string[]])[] {
  return Object.entries(object).map(([name, value]) => [name, [value].flat().map(String)]);
}

function parseBoolField(name: string, value: unknown): boolean {
  return (
    (typeof value === 'object' ? undefined : parseBool(String(value))) ??
    throwBadRequest(`"${name}" must be true or false`)
  );
}

function throwBadRequest(why: string): never {
  throw badRequest(why);
}
