/** Refuses a request that sets a field, query parameter or header of Vault which this server would otherwise ignore. */
import type { Endpoint } from '@holdfast/api';
import {
  isSetIn,
  UNSUPPORTED_HEADERS,
  UNSUPPORTED_QUERY,
  type UnsupportedFields,
  unsupportedAt,
} from '@holdfast/api/unsupported-fields';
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
  for (const name of UNSUPPORTED_QUERY.names) {
    if (query[name]?.some((value) => value !== '')) throw unsupported(name, UNSUPPORTED_QUERY);
  }
  for (const { row, name, path } of refusedAt(endpoint)) {
    const [outer = '', inner] = path;
    const values =
      inner === undefined
        ? [body[outer], ...(query[outer] ?? [])]
        : [fields[outer]].flat().map((item) => (item as Json | null | undefined)?.[inner]);
    if (values.some((value) => isSetIn(row, value))) throw unsupported(name, row);
  }
}

export function refuseUnsupportedHeaders({ headers }: Request): void {
  for (const name of UNSUPPORTED_HEADERS.names) {
    if (headers[name]) throw unsupported(name, UNSUPPORTED_HEADERS);
  }
}

function refusedAt(endpoint: Endpoint): readonly Refused[] {
  let refused = REFUSED.get(endpoint);
  if (refused === undefined) {
    refused = [...unsupportedAt(endpoint)]
      .filter(([, row]) => row.kind !== 'harmless')
      .map(([name, row]) => ({ row, name, path: name.split('.') }));
    REFUSED.set(endpoint, refused);
  }
  return refused;
}

function unsupported(name: string, { reason }: UnsupportedFields): Error {
  return badRequest(`"${name}" is not supported by Holdfast: ${reason}`);
}
