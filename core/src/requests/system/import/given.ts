/** Parses the input of an import from the old server. Every function throws Refusal 400 for input that it cannot parse. */

import type { Endpoint, Fields, FieldType } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import { isUuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { mountPath } from '../../../model/mounts/mount-path.ts';
import { mountView } from '../../../model/mounts/split-view.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { validateFields } from '../../kernel/validation/fields.ts';

type Shape = Readonly<Record<string, FieldType>>;
type ParsedFields<S extends Shape> = Fields<
  Omit<Endpoint, 'fields'> & {
    readonly fields: { readonly [name in keyof S]: { readonly type: S[name]; readonly description: string } };
  }
>;

/** Returns the mount at `path` with its storage. Without `backend`, it may have any type. */
export async function mountViewAt(
  tx: Tx,
  path: string,
  backend?: string,
  localPaths?: readonly string[],
): Promise<{ readonly tx: Tx; readonly mount: MountEntry; readonly view: Tx }> {
  const found = await findMount(tx, mountPath(path));
  if (found === undefined || found.rest !== '') throw badRequest(`nothing is mounted at ${path}`);
  const { mount } = found;
  if (backend !== undefined && backendOf(mount) !== backend)
    throw badRequest(`${path} is not a mount of ${backend}`);
  return { tx, mount, view: await mountView(tx, mount, localPaths) };
}

export function objectOf(what: string, value: unknown): Json {
  if (!isObject(value)) throw badRequest(`${what} must be an object`);
  return { ...value };
}

/** Returns the fields of an object within a body, converted as the fields of a request are. */
export function fieldsOf<const S extends Shape>(what: string, value: unknown, shape: S): ParsedFields<S> {
  const fields = Object.fromEntries(
    Object.entries(shape).map(([name, type]) => [name, { type, description: '' }]),
  );
  const endpoint: Endpoint = {
    backend: 'sys',
    path: what,
    synopsis: '',
    description: '',
    fields,
    operations: {},
    freeForm: true,
  };
  // They were just converted by this very shape.
  return validateFields(endpoint, 'update', {}, objectOf(what, value), {}).fields as ParsedFields<S>;
}

/** Validates an ID or an accessor, which becomes part of storage keys. */
export function idOf(given = ''): string {
  if (!/^\w[\w.-]{0,127}$/.test(given))
    throw badRequest('an ID or an accessor must have 1 to 128 letters, digits, "_", "." and "-"');
  return given;
}

export function uuidOf(given: string): string {
  if (!isUuid(given)) throw badRequest('this ID must be a UUID');
  return given;
}

/** Parses a time to ms since 1970; undefined means never. */
export function timeOf(given: string | undefined): number | undefined {
  if (!given || given === ZERO_TIME) return undefined;
  const time = /^\d{4}-\d\d-\d\dT[\d:.Z+-]{9,32}$/.test(given) ? Date.parse(given) : Number.NaN;
  if (!(time >= 0)) throw badRequest('a time must be in RFC 3339, and after 1970');
  return time;
}
