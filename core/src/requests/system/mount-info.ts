/** A mount as sys/mounts, sys/auth and sys/internal/ui/mounts show it. */

import { seconds } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { shownType } from '../../model/mounts/closed.ts';
import { durabilityText } from '../../model/mounts/durability.ts';
import { type CatalogEntry, shownVersion } from '../../model/mounts/external-plugins.ts';
import type { MountConfig, MountEntry } from '../../model/mounts/mount.ts';

/** The settings that are shown only where they were set. */
export function configLists(config: MountConfig): Json {
  return {
    ...(config.auditNonHmacRequestKeys.length > 0 && {
      audit_non_hmac_request_keys: config.auditNonHmacRequestKeys,
    }),
    ...(config.auditNonHmacResponseKeys.length > 0 && {
      audit_non_hmac_response_keys: config.auditNonHmacResponseKeys,
    }),
    ...(config.durability !== undefined && { durability: durabilityText(config.durability) }),
    ...(config.listingVisibility !== '' && { listing_visibility: config.listingVisibility }),
    ...(config.passthroughRequestHeaders.length > 0 && {
      passthrough_request_headers: config.passthroughRequestHeaders,
    }),
    ...(config.allowedResponseHeaders.length > 0 && {
      allowed_response_headers: config.allowedResponseHeaders,
    }),
  };
}

/** The user lockout settings, with 0 and false for those that are unset. Empty for a mount whose lockout was never tuned. */
export function lockoutInfo({ userLockout }: MountConfig): Json {
  if (userLockout === undefined) return {};
  return {
    user_lockout_counter_reset_duration: seconds(userLockout.counterResetMs ?? 0),
    user_lockout_disable: userLockout.disabled ?? false,
    user_lockout_duration: seconds(userLockout.durationMs ?? 0),
    user_lockout_threshold: userLockout.threshold ?? 0,
  };
}

/** `running` is the catalog entry of its external plugin. */
export function mountInfo(mount: MountEntry, running?: CatalogEntry): Json {
  const { config, plugin } = mount;
  return {
    accessor: mount.accessor,
    ...((mount.closed || (plugin && !running)) && { closed: true }),
    config: {
      default_lease_ttl: seconds(config.defaultLeaseTtlMs),
      force_no_cache: config.forceNoCache,
      max_lease_ttl: seconds(config.maxLeaseTtlMs),
      ...configLists(config),
      ...(mount.table === 'auth' && { token_type: config.tokenType }),
      ...(config.userLockout && { user_lockout_config: lockoutInfo(config) }),
    },
    ...(!plugin && !BUILT_IN.has(mount.type) && { deprecation_status: 'supported' }),
    description: mount.description,
    external_entropy_access: mount.externalEntropyAccess,
    ...(plugin && { external_plugin: true }),
    local: mount.local,
    options: shownOptions(mount),
    plugin_version: shownVersion(plugin?.version ?? ''),
    running_plugin_version: plugin ? (running?.version ?? '') : mount.runningVersion,
    running_sha256: running?.sha256 ?? '',
    seal_wrap: mount.sealWrap,
    type: mount.namespace && BUILT_IN.has(mount.type) ? `ns_${mount.type}` : shownType(mount),
    uuid: mount.uuid,
  };
}

/** The options to show. Built-in mounts are created without options; any other mount without options shows an empty map. */
export function shownOptions({ type, options }: MountEntry): MountEntry['options'] {
  return options ?? (BUILT_IN.has(type) ? null : {});
}

const BUILT_IN: ReadonlySet<string> = new Set(['system', 'identity', 'cubbyhole', 'token']);
