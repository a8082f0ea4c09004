/**
 * Converts an item's settings from the source (a Vault or OpenBao server) for `operator import` and for the restore of a Vault
 * snapshot. An item fails to import rather than lose a setting that restricts access.
 */
import type { Endpoint } from './endpoint.ts';
import { effectiveSettings } from './import-ignored.ts';
import { isSetIn, unsupportedAt } from './unsupported-fields.ts';

/** Fields that are not settings, or that only tune the source server's own work. */
const IGNORED_FIELDS: readonly string[] = [
  'name',
  'type',
  'status',
  'token_reviewer_jwt_set',
  // Terraform writes the path of the mount into a database connection.
  'backend',
  'role_cache_size',
];

export const NO_CEL = 'Holdfast does not support CEL roles; create a regular role instead';

export const NEEDS_OID =
  'with fetch_groups, a JWT login needs an oid claim that names the owner of distributed_claim_access_token; browser logins are not affected';

export type ImportedSettings<V> = {
  /** The fields that the endpoint takes. */
  readonly body: readonly (readonly [string, V | readonly never[]])[];
  /** One note for each setting that is dropped or shortened without loss of a restriction. */
  readonly notes: readonly string[];
  /** Why the item must not be written. */
  readonly refusal: string | undefined;
};

/** Whether a user set the value. Go's zero values mean unset. */
export function isSet(value: unknown): boolean {
  if (value instanceof Map) return value.size > 0;
  return typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}

/** Converts the source's settings of an item into a request body for `endpoint`, or says why it must not be imported. */
export function importedSettings<V>(
  endpoint: Endpoint,
  settings: Iterable<readonly [string, V]>,
): ImportedSettings<V> {
  const body: (readonly [string, V | readonly never[]])[] = [];
  const notes: string[] = [];
  const lacking: string[] = [];
  for (const [name, value] of effectiveSettings(endpoint, settings, (text) => notes.push(text))) {
    const field = Object.hasOwn(endpoint.fields, name) ? endpoint.fields[name] : undefined;
    if (field !== undefined) {
      const isUnused = field.deprecated && !isSet(value) && field.default === undefined;
      if (field.in === 'path' || isUnused || value === undefined) continue;
      // A write may ignore null, and would keep what the source server has emptied.
      body.push([name, value === null && ['list', 'map', 'kvpairs'].includes(field.type) ? [] : value]);
    } else if (isSet(value) && !IGNORED_FIELDS.includes(name)) {
      const row = unsupportedAt(endpoint).get(name);
      if (row && !isSetIn(row, value instanceof Map ? [...value] : value)) continue;
      if (row?.kind === 'unusable' || row?.isNoted) notes.push(`imported without ${name}: ${row.reason}`);
      else if (row?.kind !== 'harmless') lacking.push(name);
    }
  }
  const refusal =
    lacking.length === 0
      ? undefined
      : `Holdfast does not support the setting ${lacking.join(', ')}, and the item could be less restricted without it; unset it on the source server, or create the item here manually`;
  return { body, notes, refusal };
}
