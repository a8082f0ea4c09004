/**
 * Recovers documents that embed a credential or a trust anchor. One that was replaced may have leaked, so a recovery keeps its
 * replacement.
 */

import type { Bytes } from '../../base/bytes.ts';
import { sameJson } from '../../base/json.ts';
import { paceOf } from '../../base/pace.ts';
import { jsonEntry, parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { RecoverKey, RecoveryContext } from './recovery.ts';

export type CredentialFields<T> = {
  readonly credentials: readonly (keyof T)[];
  /** Fields that are kept together with a replacement, because they say where it is sent or what it is trusted for. */
  readonly relatedFields?: readonly (keyof T)[];
  /** Each reads a credential that is inside a related field. */
  readonly nested?: readonly ((document: T) => unknown)[];
};

export const REPLACEMENTS_UNKNOWN =
  'Its credentials and trusted keys are those of the snapshot. If they were replaced later, replace them again.';

/**
 * Returns the snapshot's `value` with the last replacement of its credentials, also if the document was deleted afterwards. An
 * emptied field replaces nothing: clients that write a whole document drop the secrets that they cannot read.
 */
export async function withReplacements<T extends object>(
  { view, later, env }: RecoveryContext,
  key: string,
  value: Bytes,
  { credentials, relatedFields = [], nested = [] }: CredentialFields<T>,
): Promise<Bytes> {
  const past = parseJsonEntry<T>(value);
  const versions = [...(later.writes.get(key) ?? []).map((write) => write.value), await view.get(key)];
  const pace = paceOf(env);
  let undecided = [
    ...credentials.map(
      (field) =>
        (document: T): unknown =>
          document[field],
    ),
    ...nested,
  ];
  for (const stored of versions.reverse()) {
    await pace();
    if (stored === undefined) continue;
    const version = parseJsonEntry<T>(stored);
    if (undecided.some((read) => isSet(read(version)) && !sameJson(read(version), read(past)))) {
      const kept = Object.fromEntries(
        [...credentials, ...relatedFields].map((field) => [field, version[field]]),
      );
      return jsonEntry({ ...past, ...kept });
    }
    undecided = undecided.filter((read) => !isSet(read(version)));
    if (undecided.length === 0) break;
  }
  return value;
}

/** The recovery rule that applies `withReplacements`. */
export function keepingReplaced<T extends object>(fields: CredentialFields<T>): RecoverKey {
  return async (at, key, value) => value && at.view.put(key, await withReplacements(at, key, value, fields));
}

function isSet(field: unknown): boolean {
  return Array.isArray(field) ? field.length > 0 : Boolean(field);
}
