/** The `user_lockout_config` of an auth method, when it is enabled and when it is tuned. */

import { didYouMean } from '@holdfast/api/suggest';
import { badRequest } from '../../base/refusal.ts';
import { parseDuration } from '../../base/time.ts';
import { type Catalog, findPlugin } from './catalog.ts';
import type { LockoutOptions } from './mount.ts';
import { quoted } from './mount-path.ts';

const NAMES = [
  'lockout_threshold',
  'lockout_duration',
  'lockout_counter_reset_duration',
  'lockout_disable',
] as const;

/** The names in a listener's stanza. A read shows each name with the prefix `user_`, which is accepted too. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['lockout_counter_reset', 'lockout_counter_reset_duration'],
  ['disable_lockout', 'lockout_disable'],
]);

const UNCONVERTIBLE = 'unable to convert given user lockout config information';

/**
 * Returns `before`, overridden by the settings in `config`. Refusal 400 for an invalid value, and for an unknown name, so that a
 * typo cannot silently leave logins unlimited.
 */
export function parseLockout(
  catalog: Catalog,
  type: string,
  config: unknown,
  before?: LockoutOptions,
): LockoutOptions | undefined {
  const given = settingsIn(config);
  if (given.size === 0) return before;
  if (findPlugin(catalog, 'auth', type)?.userOf === undefined) {
    throw badRequest(`tuning of user lockout configuration for auth type ${quoted(type)} not allowed`);
  }
  const time = (name: string): number | undefined => {
    const value = given.get(name);
    if (value === undefined) return undefined;
    const ms = value === 'system' ? 0 : parseDuration(value);
    if (ms === undefined || ms < 0) throw badRequest(`unable to parse user ${name}: invalid duration`);
    return ms;
  };
  const threshold = given.get('lockout_threshold');
  if (threshold !== undefined && !/^\d{1,9}$/.test(String(threshold))) {
    throw badRequest(
      `unable to parse user lockout threshold: ${quoted(String(threshold))} is not a whole number`,
    );
  }
  const disabled = given.get('lockout_disable');
  if (disabled !== undefined && typeof disabled !== 'boolean') {
    throw badRequest(`${UNCONVERTIBLE}: lockout_disable is true or false`);
  }
  const durationMs = time('lockout_duration');
  const counterResetMs = time('lockout_counter_reset_duration');
  return {
    ...before,
    ...(threshold !== undefined && { threshold: Number(threshold) }),
    ...(durationMs !== undefined && { durationMs }),
    ...(counterResetMs !== undefined && { counterResetMs }),
    ...(disabled !== undefined && { disabled }),
  };
}

/** The settings in `config`, without the empty ones, which typed clients send for unchanged fields. */
function settingsIn(config: unknown): ReadonlyMap<string, unknown> {
  if (typeof (config ?? {}) !== 'object') throw badRequest(`${UNCONVERTIBLE}: an object is expected`);
  const settings = new Map<string, unknown>();
  for (const [sent, value] of Object.entries(config ?? {})) {
    if (value === null || value === '') continue;
    const name = ALIASES.get(sent) ?? sent.replace(/^user_/, '');
    if (!NAMES.some((known) => known === name))
      throw badRequest(`${UNCONVERTIBLE}: unknown setting ${quoted(sent)}${didYouMean(name, NAMES)}`);
    settings.set(name, value);
  }
  return settings;
}
