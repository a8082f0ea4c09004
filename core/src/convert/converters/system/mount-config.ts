/** Converts the tuning of a mount from Vault or OpenBao. */
import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { importedSettings } from '@holdfast/api/import-rule';
import { parseListingVisibility, parseTokenType } from '../../../model/mounts/config.ts';
import type { LockoutOptions, MountConfig } from '../../../model/mounts/mount.ts';
import type { Stored } from '../../source/stored.ts';

/** The token types, indexed by Vault's numbers. */
export const TOKEN_TYPES: readonly string[] = [
  'default-service',
  'service',
  'batch',
  'default-service',
  'default-batch',
];

/** Settings that Holdfast lacks. As in an API import, each gives a note or a refusal if it is set. */
const UNSUPPORTED = [
  'allowed_managed_keys',
  'delegated_auth_accessors',
  'identity_token_key',
  'override_pinned_version',
  'trim_request_trailing_slashes',
];

/**
 * Converts the stored `config` of a mount. `note` gets each harmless difference, and `refuse` the reason why a setting cannot be
 * honored.
 */
export function mountConfigOf(
  stored: Stored,
  note: (text: string) => void,
  refuse: (reason: string) => void,
): MountConfig {
  const { notes, refusal } = importedSettings(
    sysMountTune,
    UNSUPPORTED.map((name) => [name, stored.raw(name)] as const),
  );
  if (refusal !== undefined) refuse(refusal);
  for (const text of notes) note(text);
  return {
    defaultLeaseTtlMs: stored.ms('default_lease_ttl'),
    maxLeaseTtlMs: stored.ms('max_lease_ttl'),
    forceNoCache: stored.flag('force_no_cache'),
    listingVisibility: parseListingVisibility(stored.text('listing_visibility')),
    auditNonHmacRequestKeys: stored.texts('audit_non_hmac_request_keys'),
    auditNonHmacResponseKeys: stored.texts('audit_non_hmac_response_keys'),
    passthroughRequestHeaders: stored.texts('passthrough_request_headers'),
    allowedResponseHeaders: stored.texts('allowed_response_headers'),
    tokenType: parseTokenType(TOKEN_TYPES[stored.number('token_type')] ?? 'unknown'),
    ...(stored.has('user_lockout_config') && {
      userLockout: lockoutOf(stored.object('user_lockout_config')),
    }),
  };
}

function lockoutOf(stored: Stored): LockoutOptions {
  return {
    threshold: stored.number('lockout_threshold'),
    durationMs: stored.ms('lockout_duration'),
    counterResetMs: stored.ms('lockout_counter_reset'),
    disabled: stored.flag('disable_lockout'),
  };
}
