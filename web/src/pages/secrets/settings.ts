/** The initial form values for the settings of engines and auth methods. Pure. */
import type { Json } from '../../api/call.ts';
import { durationText } from '../../components/time.ts';

/** The tunable settings common to engines and auth methods. */
export const TUNED: readonly string[] = [
  'description',
  'default_lease_ttl',
  'max_lease_ttl',
  'listing_visibility',
  'durability',
];

/** The further ones of an external plugin's mount. */
export const PLUGIN_TUNED: readonly string[] = [
  'plugin_version',
  'passthrough_request_headers',
  'allowed_response_headers',
];

/**
 * Returns the help for the TTL fields, which leave the TTLs unchanged when empty. `settings` are those of the mount's `tune`
 * path.
 */
export function tuneHelp(settings: Json): Readonly<Record<'default_lease_ttl' | 'max_lease_ttl', string>> {
  const help = (name: string): string => {
    const seconds = settings[name];
    const now = typeof seconds === 'number' ? `Now ${durationText(seconds)}. ` : '';
    return `${now}Leave empty to keep it; "system" resets it to the system default.`;
  };
  return { default_lease_ttl: help('default_lease_ttl'), max_lease_ttl: help('max_lease_ttl') };
}

/** The initial values of a `tune` form: everything except the TTLs. */
export function tuned(settings: Json): Json {
  const { default_lease_ttl: _default, max_lease_ttl: _max, ...others } = settings;
  return others;
}
