/**
 * Converts the settings of PKI roles, issuers and configurations, which Vault stores mostly under their API names. They are
 * stored without the checks of a write, which refuse states that Vault serves: an ACME configuration may name a role that was
 * deleted since.
 */

import type { Field } from '@holdfast/api';
import { type Declared, defaultsOf, type Settings } from '../../../../backends/engines/pki/settings.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { Unconvertible } from '../../../source/storage.ts';
import type { Stored } from '../../../source/stored.ts';

/** Builds settings in which each declared field has its value from `given`, or else the stored one of its name. */
export function settingsOf<D extends Declared>(
  declared: D,
  stored: Stored,
  given: Partial<Settings<D>> = {},
): Settings<D> {
  const known: Json = given;
  const values = Object.entries(declared).map(([name, field]) => [
    name,
    known[name] ?? fieldOf(stored, name, field),
  ]);
  // `fieldOf` gives each field a value of its declared type.
  return Object.fromEntries(values) as Settings<D>;
}

/** Like `settingsOf`, for a configuration: a string or number that is newer than the entry gets its default. */
export function configOf<D extends Declared>(
  declared: D,
  stored: Stored,
  given: Partial<Settings<D>> = {},
): Settings<D> {
  const chosen = Object.entries(settingsOf(declared, stored, given)).filter(
    ([, value]) => value !== '' && value !== 0,
  );
  return { ...defaultsOf(declared), ...Object.fromEntries(chosen) };
}

/** Validates a choice. An unknown one could be a restriction. */
export function choiceOf(name: string, value: string | undefined, choices: readonly string[]): string {
  if (value !== undefined && choices.includes(value)) return value;
  throw new Unconvertible(`Holdfast does not support its value of ${name}`);
}

function fieldOf(stored: Stored, name: string, { type }: Field): unknown {
  if (type === 'duration') return stored.ms(name);
  if (type === 'list') return stored.texts(name);
  if (type === 'bool') return stored.flag(name);
  return type === 'int' ? stored.number(name) : stored.text(name);
}
