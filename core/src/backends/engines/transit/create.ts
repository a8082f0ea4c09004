/** Creates a key: validates its settings against its type, and generates the first version. */

import { seconds } from '../../../base/time.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { internalError, userError } from './failure.ts';
import { generateVersion, type KeygenContext } from './generate-version.ts';
import { KEY_FIELDS, type Key, type KeyVersion, putKey, putVersion } from './key.ts';
import { KEY_TYPES } from './key-type.ts';

export type NewKey = Pick<Key, 'name' | 'type' | 'derived' | 'convergent'> &
  Partial<Pick<Key, 'exportable' | 'allowPlaintextBackup' | 'autoRotatePeriodMs' | 'keySize'>>;

export type GeneratedKey = { readonly key: Key; readonly version: KeyVersion };

const HOUR_MS = 3_600_000;

/** Validates an auto_rotate_period, and returns it in ms, truncated to whole seconds. Fails unless it is 0 or at least an hour. */
export function autoRotatePeriod(ms: number | undefined): number {
  const period = seconds(ms ?? 0) * 1000;
  if (period === 0 || period >= HOUR_MS) return period;
  throw userError('auto rotate period must be 0 to disable or at least an hour');
}

/** Returns a key's settings without versions. Fails if its type does not support them. */
export function blankKey(requested: NewKey): Key {
  const { type, derived, convergent } = requested;
  const { derives, converges } = KEY_TYPES[type];
  if (!derives && (derived || convergent)) {
    throw internalError(`key derivation and convergent encryption not supported for keys of type ${type}`);
  }
  if (!converges && convergent) {
    throw internalError(`convergent encryption not supported for keys of type ${type}`);
  }
  return { ...defaultsOf(KEY_FIELDS, requested), type, kdf: 'hkdf', convergentVersion: convergent ? -1 : 0 };
}

/** Generates a key with its first version, without storing it. */
export async function generateKey(context: KeygenContext, requested: NewKey): Promise<GeneratedKey> {
  const blank = blankKey(requested);
  return { key: { ...blank, latestVersion: 1 }, version: await generateVersion(context, blank) };
}

export function putGenerated(view: Tx, { key, version }: GeneratedKey): void {
  putKey(view, key);
  putVersion(view, key.name, key.latestVersion, version);
}
