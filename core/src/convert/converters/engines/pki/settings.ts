/**
 * Converts the settings of PKI roles, issuers and configurations, which Vault stores mostly under their API names. They are
 * stored without the checks of a write, which refuse states that Vault serves: an ACME configuration may name a role that was
 * deleted since.
 */

import type { Declared, Settings } from '../../../../backends/engines/pki/settings.ts';
import { defaultsOf } from '../../../../model/logical/field-table.ts';
import { entryOf } from '../../../contract/fields.ts';
import { Unconvertible } from '../../../source/storage.ts';
import type { Stored } from '../../../source/stored.ts';

/** Like `entryOf`, for a configuration: a string or number that is newer than the entry gets its default. */
export function configOf<D extends Declared>(
  declared: D,
  stored: Stored,
  given: Partial<Settings<D>> = {},
): Settings<D> {
  const chosen = Object.entries(entryOf(declared, stored, given)).filter(
    ([, value]) => value !== '' && value !== 0,
  );
  return { ...defaultsOf(declared), ...Object.fromEntries(chosen) };
}

/** Validates a choice. An unknown one could be a restriction. */
export function choiceOf(name: string, value: string | undefined, choices: readonly string[]): string {
  if (value !== undefined && choices.includes(value)) return value;
  throw new Unconvertible(`Holdfast does not support its value of ${name}`);
}
