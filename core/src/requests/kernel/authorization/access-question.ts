/**
 * Builds the input of a policy check from a request. Names and values are normalized to what the handler will read, however the
 * client spelled them.
 */

import type { Endpoint, Field, OperationName } from '@holdfast/api';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { lowerUuid } from '../../../base/ids.ts';
import { Refusal } from '../../../base/refusal.ts';
import { isReset, resetValue } from '../../../model/logical/patch.ts';
import type { Json, Request } from '../../../model/logical/request.ts';
import { isScan } from '../../../model/logical/request.ts';
import type { AccessPath, AccessRequest } from '../../../model/policy/acl.ts';
import { policyName } from '../../../model/policy/names.ts';
import { type FieldReader, type Parameter, valueText } from '../../../model/policy/parameters.ts';
import { fieldValue } from '../validation/fields.ts';
import { equivalentPaths } from './equivalent-paths.ts';

type CheckedRequest = Pick<Request, 'operation' | 'path' | 'body' | 'query' | 'wrapTtlMs'>;
type PathParameters = Readonly<Record<string, string>>;

/** Builds the policy check input for a request that was routed to `endpoint`. */
export function accessQuestion(
  endpoint: Endpoint,
  inPath: PathParameters,
  request: CheckedRequest,
  operation: AccessRequest['operation'] = request.operation,
): AccessRequest {
  const { body, wrapTtlMs } = request;
  const parameters = () => parametersOf(endpoint, inPath, request);
  const patchesPolicy =
    operation === 'patch' && endpoint.backend === 'sys' && endpoint.path.startsWith('policies/');
  return { operation, body, parameters, wrapTtlMs, patchesPolicy, ...accessPath(endpoint, inPath, request) };
}

/**
 * Builds the path part of the policy check input: the canonical path, and the equivalent paths whose denial also applies.
 * `spelling` normalizes a segment of a policy's path in the same way, for example by lowercasing a case-insensitive name.
 */
export function accessPath(
  endpoint: Endpoint,
  inPath: PathParameters,
  { operation, path, body }: Pick<CheckedRequest, 'operation' | 'path' | 'body'>,
): AccessPath {
  const isList = operation === 'list';
  // The router was given the path without these slashes.
  const bare = isList || endpoint.backend === 'sys' ? withoutTrailingSlashes(path) : path;
  const { meant, spelling } = canonicalPath(endpoint, inPath, bare, body);
  const own = { path: isList && bare !== path ? `${meant}/` : meant, spelling };
  const equivalents = equivalentPaths(endpoint, own, (name) => nameIn(endpoint, body, name));
  return { ...own, hasSlash: !isList && bare !== path, ...(equivalents.length > 0 && { equivalents }) };
}

function canonicalPath(endpoint: Endpoint, inPath: PathParameters, path: string, body: Json) {
  const { fields } = endpoint;
  if (!Object.keys(inPath).some((name) => fields[name]?.compared || fields[name]?.uuid))
    return { meant: path, spelling: undefined };
  const declared = endpoint.path.split('/').map((text) => {
    const name = /^\{(\w+)/.exec(text)?.[1];
    return { name, typed: name === undefined ? text : (inPath[name] ?? '') };
  });
  const rest = declared
    .map(({ typed }) => typed)
    .join('/')
    .replace(/\/$/, '');
  const segments = path
    .replace(/\/$/, '')
    .slice(0, -rest.length - 1)
    .split('/');
  const folds: (((segment: string) => string) | undefined)[] = [];
  for (const { name = '', typed } of declared) {
    const field = fields[name];
    const override = field?.overridden && nameIn(endpoint, body, field.sameAs ?? '');
    const value = field && comparable(field, String(fieldValue(name, field, override || typed, true)));
    if (value === '' && typed === '') continue;
    for (const segment of (value ?? typed).split('/')) {
      folds[segments.length] = field && caseFold(field);
      segments.push(segment);
    }
  }
  const spelling = (segment: string, at: number) => folds[at]?.(segment) ?? segment;
  return { meant: segments.join('/'), spelling: folds.some(Boolean) ? spelling : undefined };
}

/** Returns the name that the body gives in a field, or '' if it gives none. */
function nameIn({ fields }: Endpoint, body: Json, name: string): string {
  const field = fields[name];
  const value = field && Object.hasOwn(body, name) ? body[name] : undefined;
  return field === undefined || value === undefined ? '' : (textsOf(name, field, value)?.[0] ?? '');
}

function caseFold({ compared, uuid }: Field): ((text: string) => string) | undefined {
  if (compared === 'caseless' || compared === 'policy') return (text) => text.toLowerCase();
  if (compared === 'reference') return (text) => (/^default$/i.test(text) ? 'default' : lowerUuid(text));
  return uuid && lowerUuid;
}

function comparable(field: Field, text: string): string {
  if (field.compared === 'policy' || field.compared === 'policies') return policyName(text);
  if (field.compared === 'mount') return text.replace(/^\/+/, '');
  return caseFold(field)?.(text) ?? text;
}

/**
 * Lists the request's parameters for the policy's parameter constraints. `field.sameAs` names the field of which this one is an
 * alias. An indirect parameter comes from the path or from a nested object.
 */
function parametersOf(
  endpoint: Endpoint,
  inPath: PathParameters,
  request: CheckedRequest,
): readonly Parameter[] {
  const { fields } = endpoint;
  const readers = new Map<string, FieldReader | undefined>();
  const parameter = (name: string, value: unknown, isIndirect = false): Parameter => {
    const lower = name.toLowerCase();
    if (!readers.has(lower)) readers.set(lower, fieldReaderOf(endpoint, lower));
    return { name, value, isIndirect, reading: readers.get(lower) };
  };
  const given = Object.entries(request.body).map(([name, value]): Parameter => {
    if (endpoint.freeForm) return { name, value };
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    const one = parameter(name, field && isReset(request, name) ? (resetValue(field) ?? value) : value);
    if (one.reading === undefined || !isUnusedName(field, value, request.body)) return one;
    return { ...one, reading: { ...one.reading, names: [name] } };
  });
  for (const [name, values] of Object.entries(request.query)) {
    if ((name === 'scan' && isScan(request)) || !takesFromQuery(request.operation, fields[name])) continue;
    if (fields[name]?.type === 'list' && values.length > 1) given.push(parameter(name, values));
    else for (const value of values) given.push(parameter(name, value));
  }
  for (const [name, value] of Object.entries(inPath)) {
    if (fields[name]?.sameAs !== undefined) given.push(parameter(name, value, true));
  }
  for (const [name, { batch, alsoIn }] of Object.entries(fields)) {
    for (const [nestedField, value] of batch ? fieldsIn(endpoint, request.body, name) : [])
      given.push(parameter(nestedField, value, true));
    for (const [nestedField, value] of alsoIn ? fieldsIn(endpoint, request.body, alsoIn) : [])
      if (nestedField === name && value) given.push(parameter(nestedField, value, true));
  }
  return given;
}

/**
 * Whether a field is an unused legacy name. SDKs send the old name of a field empty beside the current one, which says nothing
 * about the current one.
 */
function isUnusedName(field: Field | undefined, value: unknown, body: Json): boolean {
  const isEmpty = Array.isArray(value) ? value.length === 0 : !value;
  return isEmpty && field?.sameAs !== undefined && (body[field.sameAs] ?? null) !== null;
}

/** Returns the entries of the object, or of all objects in the list, that the body gives in a field, possibly as JSON text. */
function fieldsIn({ fields }: Endpoint, body: Json, name: string): readonly [string, unknown][] {
  const field = fields[name];
  const read = field && body[name] ? valueAsRead(name, field, body[name]) : undefined;
  return [read].flat().flatMap((item) => (typeof item === 'object' && item ? Object.entries(item) : []));
}

/** Returns the value as the handler will read it, or undefined if validation rejects it. */
function valueAsRead(name: string, field: Field, value: unknown): unknown {
  try {
    return fieldValue(name, field, value);
  } catch (failure) {
    if (failure instanceof Refusal) return undefined;
    throw failure;
  }
}

function takesFromQuery(operation: OperationName, field: Field | undefined): boolean {
  return (operation !== 'update' && operation !== 'patch') || field?.in === 'query';
}

function fieldReaderOf({ backend, fields }: Endpoint, name: string): FieldReader | undefined {
  const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
  if (field === undefined) return undefined;
  const current = currentName(fields, name);
  const names = Object.keys(fields).filter((other) => currentName(fields, other) === current);
  const isList = field.type === 'list' || isSplit(field);
  const kind = isList ? 'items' : field.type === 'map' || field.type === 'kvpairs' ? 'pairs' : 'one';
  // A token without policies of its own gets those of its parent, and a token role without lists allows all.
  const isEmptyHarmless = field.onlyAdds === true || (field.compared === 'policy' && backend !== 'token');
  // An old name may have another type, such as seconds for a duration.
  return {
    names,
    current,
    kind,
    isEmptyHarmless,
    read: (value) => textsOf(current, fields[current] ?? field, value),
  };
}

function isSplit({ compared }: Field): boolean {
  return compared === 'commas' || compared === 'policies';
}

function currentName(fields: Endpoint['fields'], name: string): string {
  const other = fields[name]?.sameAs;
  return other !== undefined && Object.hasOwn(fields, other) ? currentName(fields, other) : name;
}

function textsOf(name: string, field: Field, value: unknown): readonly string[] | undefined {
  const as = isSplit(field) ? ({ ...field, type: 'list' } as const) : field;
  if (value === null) return as.type === 'list' || as.type === 'kvpairs' ? [] : undefined;
  const read = valueAsRead(name, as, value);
  if (read === undefined) return undefined;
  if (as.type === 'map' || as.type === 'kvpairs')
    return Object.entries(read ?? {}).map(([key, nestedField]) => `${key}=${valueText(nestedField)}`);
  // Include the unit, so that a denied value in seconds is not compared with one in milliseconds.
  if (as.type === 'duration') return [`${read}ms`];
  if (as.type !== 'list') return [comparable(field, valueText(read))];
  const items = [read].flat().map((item) => comparable(field, valueText(item)));
  return items.filter((item) => item !== '');
}
