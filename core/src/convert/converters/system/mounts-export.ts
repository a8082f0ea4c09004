/**
 * Builds a mount's row in the mount table of Vault or OpenBao (the target). The mount keeps its accessor. A closed mount is one
 * that an earlier migration could not convert, and that serves nothing.
 */
import { namespaceId } from '../../../base/namespace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import type { LockoutOptions, MountConfig, MountEntry } from '../../../model/mounts/mount.ts';
import { isBuiltinVersion } from '../../../model/mounts/plugin-version.ts';
import type { ExportedMount } from '../../contract/exporter.ts';
import { asDuration, fieldsOf, refused } from '../../contract/fields.ts';
import { TOKEN_TYPES } from './mount-config.ts';
import type { MountRow } from './mount-rows.ts';

/** Returns the row. For a built-in mount, `own` is the row that the target already has. */
export function mountRowOf(
  { entry, uuid, backendAwareUuid }: ExportedMount,
  own: MountRow | undefined,
): Json {
  const isBuiltIn = SINGLETON_TYPES.has(entry.type);
  return fieldsOf<MountEntry>(entry, {
    closed: refused('it is closed, and grants nothing here either'),
    table: 'table',
    namespace: (namespace) => ({ namespace_id: namespaceId(namespace) }),
    path: 'path',
    type: (type) => ({ type: isBuiltIn && entry.namespace ? `ns_${type}` : type }),
    plugin: (plugin) =>
      plugin
        ? { type: plugin.name, plugin_version: isBuiltinVersion(plugin.version) ? '' : plugin.version }
        : {},
    description: 'description',
    uuid: () => ({ uuid, backend_aware_uuid: backendAwareUuid }),
    accessor: 'accessor',
    local: (local) => ({ local: isBuiltIn ? entry.type === 'cubbyhole' : local }),
    sealWrap: 'seal_wrap',
    externalEntropyAccess: 'external_entropy_access',
    options: 'options',
    config: (config) => ({ config: configOf(entry, config, own) }),
    typeAlias: { omitted: 'only listings show it' },
    runningVersion: { omitted: 'the target sets its own' },
    versionedSince: { omitted: 'the exporter of KV writes every secret with versions' },
    formerUuids: { omitted: 'for put-back' },
  });
}

function configOf({ table }: MountEntry, config: MountConfig, own: MountRow | undefined): Json {
  const withOwn = (name: string) => (headers: readonly string[]) => ({
    [name]: [...new Set([...(own?.stored.object('config').texts(name) ?? []), ...headers])],
  });
  return fieldsOf(config, {
    defaultLeaseTtlMs: asDuration('default_lease_ttl'),
    maxLeaseTtlMs: asDuration('max_lease_ttl'),
    forceNoCache: 'force_no_cache',
    listingVisibility: 'listing_visibility',
    auditNonHmacRequestKeys: 'audit_non_hmac_request_keys',
    auditNonHmacResponseKeys: 'audit_non_hmac_response_keys',
    passthroughRequestHeaders: withOwn('passthrough_request_headers'),
    allowedResponseHeaders: withOwn('allowed_response_headers'),
    tokenType: (type) => (table === 'auth' ? { token_type: TOKEN_TYPES.lastIndexOf(type) } : {}),
    userLockout: (lockout) => (lockout ? { user_lockout_config: lockoutOf(lockout) } : {}),
    durability: { omitted: 'the target has no secondaries' },
  });
}

function lockoutOf(lockout: LockoutOptions): Json {
  return fieldsOf(lockout, {
    threshold: 'lockout_threshold',
    durationMs: asDuration('lockout_duration'),
    counterResetMs: asDuration('lockout_counter_reset'),
    disabled: 'disable_lockout',
  });
}
