/** Secrets engines and where they are mounted. */
import { declareSys, type Field } from '../endpoint.ts';
import { FORWARDED_WRITE } from './placements.ts';

/** The fields that create a mount, for secrets engines and auth methods alike. */
export const MOUNT_FIELDS = {
  type: { type: 'string', description: 'Type of the backend, for example "kv" or "userpass".' },
  description: { type: 'string', description: 'Description of the mount.' },
  config: {
    type: 'map',
    description:
      'Settings: default_lease_ttl, max_lease_ttl, force_no_cache, listing_visibility, audit_non_hmac_request_keys, audit_non_hmac_response_keys, passthrough_request_headers, allowed_response_headers, token_type, user_lockout_config, plugin_version, durability.',
  },
  local: {
    type: 'bool',
    default: false,
    description: 'Whether the mount stays on this cluster: performance secondaries never see it.',
  },
  seal_wrap: {
    type: 'bool',
    default: false,
    description: 'Has no effect, and gives a warning: every entry is encrypted anyway.',
  },
  external_entropy_access: {
    type: 'bool',
    default: false,
    description: 'Has no effect, and gives a warning.',
  },
  plugin_name: {
    type: 'string',
    description: 'Name of the backend when type is "plugin".',
    sameAs: 'type',
    alsoIn: 'config',
    deprecated: true,
  },
  plugin_version: { type: 'string', description: 'Version of the plugin, as the catalog lists it.' },
  options: { type: 'kvpairs', description: 'Options of the backend; for kv "version": "1" or "2".' },
} as const satisfies Readonly<Record<string, Field>>;

/** The settings that can be tuned on an existing mount. */
export const TUNE_FIELDS = {
  default_lease_ttl: {
    type: 'string',
    description: 'Default lease TTL below the mount; "system" resets to the system default.',
  },
  max_lease_ttl: {
    type: 'string',
    description: 'Maximum lease TTL below the mount; "system" resets to the system default.',
  },
  description: { type: 'string', description: 'Description of the mount.' },
  audit_non_hmac_request_keys: {
    type: 'list',
    description: 'Request fields that audit devices log in plaintext.',
  },
  audit_non_hmac_response_keys: {
    type: 'list',
    description: 'Response fields that audit devices log in plaintext.',
  },
  durability: {
    type: 'string',
    description:
      'With "remote:k" a write is acknowledged once k DR secondaries have it on disk. "local" waits for none; "system" follows the server.',
  },
  listing_visibility: {
    type: 'string',
    choices: ['unauth', 'hidden'],
    description: '"unauth" shows the mount to everyone in sys/internal/ui/mounts, "hidden" or "" does not.',
  },
  passthrough_request_headers: { type: 'list', description: 'Request headers that reach the backend.' },
  allowed_response_headers: { type: 'list', description: 'Response headers that the backend may set.' },
  token_type: {
    type: 'string',
    choices: ['default-service', 'default-batch', 'service', 'batch'],
    description: 'For auth methods: "default-service", "default-batch", "service" or "batch".',
  },
  user_lockout_config: {
    type: 'map',
    description:
      'For auth methods, when users are locked out: lockout_threshold, lockout_duration, lockout_counter_reset_duration, lockout_disable.',
  },
  plugin_version: { type: 'string', description: 'Version of the plugin, as the catalog lists it.' },
  options: {
    type: 'kvpairs',
    description: 'Options of the backend. "version": "2" gives a kv mount versions.',
  },
} as const satisfies Readonly<Record<string, Field>>;

const MOUNT_PATH = {
  type: 'string',
  in: 'path',
  compared: 'mount',
  description: 'Where the secrets engine is mounted, for example "secret".',
} as const satisfies Field;

export const sysMounts = declareSys({
  path: 'mounts',
  inNamespaces: true,
  synopsis: 'Lists the mounted secrets engines.',
  description: 'Shows every secrets engine by its path, with its type, accessor, options and settings.',
  operations: {
    read: { summary: 'List the mounted secrets engines.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const sysMount = declareSys({
  path: 'mounts/{path...}',
  inNamespaces: true,
  synopsis: 'Mounts, shows and unmounts a secrets engine.',
  description: `Mounts a secrets engine at a path, shows one, or unmounts it. Mounts do not nest.

Unmounting revokes all leases of the mount and deletes all its data.`,
  fields: { path: MOUNT_PATH, ...MOUNT_FIELDS },
  operations: {
    read: { summary: 'Show a mounted secrets engine.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Mount a secrets engine.', access: 'token', ...FORWARDED_WRITE },
    delete: { summary: 'Unmount a secrets engine and delete its data.', access: 'token', ...FORWARDED_WRITE },
  },
});

export const sysMountTune = declareSys({
  path: 'mounts/{path...}/tune',
  inNamespaces: true,
  synopsis: 'Settings of a mount.',
  description:
    'Shows or changes the settings of the mount at a path; auth methods are reached as auth/<path>.',
  fields: { path: MOUNT_PATH, ...TUNE_FIELDS },
  operations: {
    read: { summary: 'Show the settings of a mount.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Change the settings of a mount.', access: 'token', ...FORWARDED_WRITE },
  },
});
