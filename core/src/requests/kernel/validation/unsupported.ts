/** Refuses a request that sets a field or query parameter of Vault which this server would otherwise ignore. */
import type { Endpoint } from '@holdfast/api';
import { isSetIn, type UnsupportedFields, unsupportedAt } from '@holdfast/api/unsupported-fields';
import { badRequest } from '../../../base/refusal.ts';
import type { Json, Request } from '../../../model/logical/request.ts';

type Refused = { readonly row: UnsupportedFields; readonly name: string; readonly path: readonly string[] };

const REFUSED = new WeakMap<Endpoint, readonly Refused[]>();

/** Nested fields are looked up in `fields`, whose objects are parsed even when the request gave them as text. */
export function refuseUnsupportedFields(
  endpoint: Endpoint,
  body: Json,
  query: Request['query'],
  fields: Json,
): void {
  for (const { row, name, path } of refusedAt(endpoint)) {
    const [outer = '', inner] = path;
    const values =
      inner === undefined
        ? [body[outer], ...(query[outer] ?? [])]
        : itemsOf(fields[outer]).map((item) => (item as Json | null | undefined)?.[inner]);
    if (values.some((value) => isSetIn(row, value))) throw unsupported(name, row);
  }
}

function itemsOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [value];
}

function refusedAt(endpoint: Endpoint): readonly Refused[] {
  return REFUSED.getOrInsertComputed(endpoint, () =>
    [...unsupportedAt(endpoint)]
      .filter(([, row]) => row.kind !== 'harmless')
      .map(([name, row]) => ({ row, name, path: name.split('.') })),
  );
}

function unsupported(name: string, { reason }: UnsupportedFields): Error {
  return badRequest(`"${name}" is not supported by Holdfast: ${reason}`);
}
