/** The value sources of OpenBao's `initialize` stanza: objects with `eval_source`, at any depth. No message repeats a value. */
import { isObject, parseBool } from '@holdfast/api/values';
import { checkTemplate, render } from '../../backends/accounts/names/template.ts';
import type { Value } from '../../backends/accounts/names/template-syntax.ts';
import type { Env } from '../../base/env.ts';
import { base62, uuid } from '../../base/ids.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Json } from '../../model/logical/request.ts';

export type Machine = { variable(name: string): string | undefined; file(path: string): string };

/** What the sources can read. The maps hold the requests that have run so far and their responses, by `block.request`. */
export type Sources = Machine & {
  readonly env: Env;
  readonly requests: Map<string, Json>;
  readonly responses: Map<string, unknown>;
};

const TEMPLATE_LENGTH_MAX = 1024 * 1024;

const SOURCES: Readonly<Record<string, { readonly texts: readonly string[]; readonly optional?: string }>> = {
  env: { texts: ['env_var'], optional: 'require_present' },
  file: { texts: ['path'] },
  request: { texts: ['initialize_name', 'request_name'], optional: 'field_selector' },
  response: { texts: ['initialize_name', 'response_name'], optional: 'field_selector' },
  template: { texts: ['template'], optional: 'data' },
};

const asText = (value: unknown) => (isScalar(value) ? String(value) : undefined);
const asMap = (value: unknown) => (isObject(value) ? value : undefined);
const asNumber = (fits: (number: number) => boolean) => (value: unknown) =>
  asText(value)?.trim() && fits(Number(value)) ? Number(value) : undefined;

/** Converters by type name. Each returns undefined for a value that it cannot convert. */
const TYPES = new Map<unknown, (value: unknown) => unknown>([
  ['string', asText],
  ['int', asNumber(Number.isSafeInteger)],
  ['float64', asNumber(Number.isFinite)],
  ['bool', (value) => (value === '' ? false : parseBool(asText(value)?.trim() ?? ''))],
  ['[]string', (value) => ([value].flat().every(isScalar) ? [value].flat().map(String) : undefined)],
  ['map', asMap],
  ['map[string]any', asMap],
  ['map[string]interface{}', asMap],
  ['any', (value) => value],
  ['interface{}', (value) => value],
]);

export function isSource(value: unknown): boolean {
  return isObject(value) && ('eval_source' in value || 'eval_type' in value);
}

/** Throws for a source that can never be evaluated. `earlier` has the names of the requests before this one. */
export function checkSources(value: unknown, earlier: ReadonlySet<string>): void {
  for (const source of sourcesIn(value)) {
    const kind = asText(source['eval_source']) ?? '';
    const fields = Object.hasOwn(SOURCES, kind) ? SOURCES[kind] : undefined;
    if (fields === undefined)
      throw badRequest(`"eval_source" must be one of ${Object.keys(SOURCES).join(', ')}, not "${kind}"`);
    if (!TYPES.has(source['eval_type']))
      throw badRequest('"eval_type" must be one of string, int, float64, bool, []string, map, any');
    const missing = fields.texts.find((name) => typeof source[name] !== 'string');
    if (missing !== undefined) throw badRequest(`the source "${kind}" needs the string "${missing}"`);
    const known = ['eval_source', 'eval_type', ...fields.texts, fields.optional];
    const unknown = Object.keys(source).find((name) => !known.includes(name));
    if (unknown !== undefined) throw badRequest(`the source "${kind}" has no field "${unknown}"`);
    if (kind === 'template') checkTemplate(String(source['template']), TEMPLATE_LENGTH_MAX);
    if ('initialize_name' in source && !earlier.has(requestOf(source)))
      throw badRequest(`"${requestOf(source)}" is not an earlier request`);
  }
}

export function sourcesIn(value: unknown): readonly Json[] {
  if (Array.isArray(value)) return value.flatMap(sourcesIn);
  if (!isObject(value)) return [];
  return [...(isSource(value) ? [value] : []), ...Object.values(value).flatMap(sourcesIn)];
}

/** Whether it can be evaluated before the first request. */
export function needsNoRequest(value: unknown): boolean {
  return sourcesIn(value).every((source) => ['env', 'file'].includes(String(source['eval_source'])));
}

/** Replaces the sources in `value` with their results, which are not evaluated again. */
export function evaluate(value: unknown, sources: Sources): unknown {
  if (Array.isArray(value)) return value.map((item) => evaluate(item, sources));
  if (!isObject(value)) return value;
  const fields = Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, evaluate(item, sources)]),
  );
  if (!isSource(value)) return fields;
  const converted = TYPES.get(fields['eval_type'])?.(read(fields, sources));
  if (converted === undefined)
    throw badRequest(
      `the value of the source "${fields['eval_source']}" is not of type ${fields['eval_type']}`,
    );
  return converted;
}

function read(source: Json, sources: Sources): unknown {
  switch (source['eval_source']) {
    case 'env': {
      const value = sources.variable(String(source['env_var']));
      if (value === undefined && parseBool(asText(source['require_present']) ?? 'false') !== false)
        throw badRequest(`the variable ${source['env_var']} is not set`);
      return value ?? '';
    }
    case 'file':
      return sources.file(String(source['path']));
    case 'template':
      return rendered(source, sources);
    default:
      return selected(source, source['eval_source'] === 'request' ? sources.requests : sources.responses);
  }
}

function selected(source: Json, history: ReadonlyMap<string, unknown>): unknown {
  const selector = [source['field_selector'] ?? []].flat().map(String);
  let value = history.get(requestOf(source));
  for (const field of selector) value = fieldsOf(value).find(([name]) => name === field)?.[1];
  if (value === undefined || value === null)
    throw badRequest(
      `the ${source['eval_source']} "${requestOf(source)}" has no field "${selector.join('.')}"`,
    );
  return value;
}

function rendered(source: Json, { env, requests, responses }: Sources): string {
  const all = {
    ...asMap(source['data']),
    requests: Object.fromEntries(requests),
    responses: Object.fromEntries(responses),
  };
  return render(String(source['template']), {
    variables: Object.fromEntries(scalarsOf(all, '')),
    lengthMax: TEMPLATE_LENGTH_MAX,
    now: env.clock.now(),
    crypto: env.crypto,
    random: (length) => base62(env.entropy, length),
    uuid: () => uuid(env.entropy),
  });
}

function scalarsOf(value: unknown, prefix: string): readonly (readonly [string, Value])[] {
  return fieldsOf(value).flatMap(([name, item]) =>
    isScalar(item) ? [[prefix + name, item] as const] : scalarsOf(item, `${prefix}${name}.`),
  );
}

function fieldsOf(value: unknown): readonly (readonly [string, unknown])[] {
  return typeof value === 'object' && value !== null ? Object.entries(value) : [];
}

function requestOf(source: Json): string {
  return `${source['initialize_name']}.${source['request_name'] ?? source['response_name']}`;
}

function isScalar(value: unknown): value is Value {
  return ['string', 'number', 'boolean'].includes(typeof value);
}
