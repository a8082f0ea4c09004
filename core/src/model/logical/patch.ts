/** In a PATCH, null resets a field (RFC 7396): the handler gets it as given, with its default or else an empty value. */
import type { Field, FieldType } from '@holdfast/api';
import type { Request } from './request.ts';

const EMPTY: { readonly [type in FieldType]: unknown } = {
  string: '',
  int: 0,
  bool: false,
  duration: 0,
  list: [],
  kvpairs: {},
  // The handler merges these types itself, and an empty object would change nothing. It calls `isReset`.
  map: undefined,
  any: undefined,
};

/** Whether a PATCH resets this field. For a handler whose default is not in the declaration. */
export function isReset({ operation, body }: Pick<Request, 'operation' | 'body'>, name: string): boolean {
  return operation === 'patch' && Object.hasOwn(body, name) && body[name] === null;
}

/** The value of a field that is reset, in the form that a request would give. */
export function resetValue(field: Field): unknown {
  return field.default ?? EMPTY[field.type];
}
