/** Generates the most expensive requests that the limits of docs/limits.md admit, from the declarations of the endpoints. */
import type { Endpoint, Field, OperationName } from '@holdfast/api';
import {
  HTTP_QUERY_PARAMETERS_MAX,
  JSON_DEPTH_MAX,
  JSON_FREE_FORM_CONTAINER_FIELDS_MAX,
  JSON_FREE_FORM_FIELDS_MAX,
  JSON_KEYS_MAX,
  JSON_STRING_BYTES_MAX,
} from '@holdfast/core/base/limits';
import { declared } from '../../tools/endpoints.ts';
import type { Random } from '../chaos/random.ts';
import { mountOf } from './tenant.ts';

export type Expensive = {
  /** What makes it expensive. */
  readonly shape: string;
  readonly method: string;
  /** Without `/v1/`. */
  readonly path: string;
  readonly headers?: readonly string[];
  readonly body?: string;
};

export type Operation = { readonly endpoint: Endpoint; readonly name: OperationName };

const METHODS: Readonly<Record<OperationName, string>> = {
  read: 'GET',
  list: 'GET',
  update: 'POST',
  patch: 'PATCH',
  delete: 'DELETE',
};
/** Room for the fields around the large one. */
const SPARE = 100;
/** Texts that handlers split, match or expand when they are repeated. */
const UNITS = ['a', 'a,', 'a*', '*a,', 'a/', 'a.', '{{a}}', '%41', ' ', 'é', '"a",'];

export async function operations(): Promise<readonly Operation[]> {
  const endpoints = new Set((await declared()).map(({ endpoint }) => endpoint));
  return [...endpoints].flatMap((endpoint) =>
    // These are the keys of `Endpoint['operations']`.
    (Object.keys(endpoint.operations) as OperationName[]).map((name) => ({ endpoint, name })),
  );
}

/** `namespace` is sent in the path or in the header. Endpoints of the root namespace get none. */
export function expensiveRequest(
  { endpoint, name }: Operation,
  namespace: string,
  random: Random,
): Expensive {
  const isInRoot = endpoint.backend === 'sys' && !endpoint.inNamespaces;
  const isInPath = !isInRoot && random.chance(1 / 2);
  const parameter = random.chance(1 / 8) ? 'x'.repeat(1000) : 'x';
  const below = `${mountOf(endpoint.backend)}/${endpoint.path.replace(/\{.*?\}/g, parameter)}`;
  const path = isInPath ? `${namespace}/${below}` : below;
  const method = METHODS[name];
  const headers = [
    ...(isInRoot || isInPath ? [] : [`X-Vault-Namespace: ${namespace}`]),
    ...(name === 'patch' ? ['Content-Type: application/merge-patch+json'] : []),
  ];
  if (method !== 'GET') {
    const valuesMax = /^(?:sys|auth|identity)\//.test(path) ? JSON_KEYS_MAX : JSON_FREE_FORM_FIELDS_MAX;
    return { method, path, headers, ...bodyFor(endpoint, valuesMax - SPARE, random) };
  }
  const query = name === 'list' ? ['list=true'] : [];
  const shape = random.pick(['plain', 'many headers', 'long query']);
  if (shape === 'many headers') headers.push(...times(1900, (n) => `X-${n}: ${'x'.repeat(16)}`));
  if (shape === 'long query') {
    const names = Object.keys(endpoint.fields);
    const unit = encodeURIComponent(random.pick(UNITS));
    query.push(...times(HTTP_QUERY_PARAMETERS_MAX - 1, (n) => `${names[n] ?? n}=${repeated(unit, 200)}`));
  }
  return { shape, method, path: query.length > 0 ? `${path}?${query.join('&')}` : path, headers };
}

/** A list of `count` copies of `value`, in as many lists as their limit requires. */
export function wide(value: string, count: number): string {
  const perList = JSON_FREE_FORM_CONTAINER_FIELDS_MAX;
  const list = (length: number) => `[${times(length, () => value).join(',')}]`;
  if (count <= perList) return list(count);
  return `[${times(Math.ceil(count / perList), (n) => list(Math.min(perList, count - n * perList))).join(',')}]`;
}

function bodyFor(endpoint: Endpoint, values: number, random: Random): { shape: string; body: string } {
  const fields = Object.entries(endpoint.fields).filter(([, field]) => field.in === undefined);
  const [name, field] = fields.length > 0 ? random.pick(fields) : (['value', undefined] as const);
  const depth = JSON_DEPTH_MAX - 3;
  const shapes: Readonly<Record<string, () => string>> = {
    'empty objects': () => wide('{}', values),
    'exact numbers': () => wide('1.0', values),
    'deep lists': () => wide('['.repeat(depth) + ']'.repeat(depth), Math.floor(values / depth)),
    'long texts': () => wide(longText(random), 8),
    'its own type': () => largest(field, Math.min(values, JSON_FREE_FORM_CONTAINER_FIELDS_MAX), random),
  };
  const [shape, build] = random.pick(Object.entries(shapes).slice(random.chance(1 / 2) ? -1 : 0));
  const required = fields.filter(([other, { required }]) => required && other !== name);
  const parts = [...required.map(([other]) => `"${other}":"x"`), `"${name}":${build()}`];
  return { shape: `${name} with ${shape}`, body: `{${parts.join(',')}}` };
}

/** The largest value that validation passes on to the handler. */
function largest(field: Field | undefined, items: number, random: Random): string {
  if (field?.batch !== undefined)
    return wide(
      JSON.stringify(Object.fromEntries(field.batch.slice(0, 3).map((name) => [name, 'YQ==']))),
      items,
    );
  switch (field?.type) {
    case 'int':
    case 'duration':
      return String(random.pick([2 ** 17, 2 ** 31 - 1, Number.MAX_SAFE_INTEGER]));
    case 'list':
      return random.chance(1 / 2) ? JSON.stringify(times(items, (n) => `*${n}*a*`)) : longText(random);
    case 'kvpairs':
    case 'map':
      return JSON.stringify(Object.fromEntries(times(items, (n) => [`k${n}`, '*a*'])));
    default:
      return longText(random);
  }
}

function longText(random: Random): string {
  return JSON.stringify(repeated(random.pick(UNITS), JSON_STRING_BYTES_MAX - SPARE));
}

function repeated(unit: string, length: number): string {
  return unit.repeat(Math.floor(length / unit.length));
}

function times<T>(count: number, item: (n: number) => T): T[] {
  return Array.from({ length: count }, (_, n) => item(n));
}
