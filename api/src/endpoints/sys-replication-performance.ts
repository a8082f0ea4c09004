/** sys/replication/performance/*: roles and enrolment. Most commands also have an older path without `performance/`. */
import { declareSys, type Endpoint } from '../endpoint.ts';
import {
  CLUSTER_ADDR,
  CONNECT,
  sysReplicationDrPrimaryRejoinToken,
  sysReplicationDrPrimarySecondaryToken,
} from './sys-replication.ts';
import { STATUS } from './sys-replication-status.ts';
import { CONTROL } from './sys-states.ts';

type EndpointWithoutPath = Omit<Endpoint, 'backend' | 'path'>;

/** Declares `command` at `replication/performance/<path>` and at its older path. */
function withOldName<const E extends EndpointWithoutPath>(path: string, command: E) {
  const at = (path: string) => ({ ...command, backend: 'sys' as const, path });
  return [at(`replication/performance/${path}`), at(`replication/${path}`)] as const;
}

const ACTIVATION_TOKEN = { type: 'string', pasted: true, sensitive: true } as const;

export const sysReplicationPerformanceStatus = declareSys({
  path: 'replication/performance/status',
  synopsis: 'Shows the state of performance replication.',
  description: `Vault's fields keep their names and types. Additional fields show the epoch, the lag in seconds, and why a
link does not work. An unknown value is null.`,
  operations: { read: { summary: 'Show the state of performance replication.', ...STATUS } },
});

export const sysReplicationPerformancePrimaryEnable = withOldName('primary/enable', {
  synopsis: 'Makes this cluster the primary of a new performance replication set.',
  description: `Its secondaries get the shared data: policies, identity, and the mounts, auth methods and audit devices that
are not local. Tokens and leases stay on the cluster that created them.`,
  fields: CLUSTER_ADDR,
  operations: { update: { summary: 'Enable performance replication as a primary.', ...CONTROL } },
});

export const sysReplicationPerformancePrimaryDemote = withOldName('primary/demote', {
  synopsis: 'Makes this performance primary a secondary without a primary.',
  description: `Shared writes stop, and the connected secondaries get the last of them. The cluster keeps its data and its
tokens, and goes on with all local work.`,
  fields: {},
  operations: { update: { summary: 'Demote a performance primary.', ...CONTROL } },
});

export const sysReplicationPerformancePrimaryDisable = withOldName('primary/disable', {
  synopsis: 'Ends performance replication on this primary.',
  description: `The cluster keeps its data. Its secondaries can no longer connect. Enabling it again creates a new
replication set, and joining that replaces the data of a secondary.`,
  fields: {},
  operations: { update: { summary: 'Disable a performance primary.', ...CONTROL } },
});

export const sysReplicationPerformancePrimarySecondaryToken = withOldName('primary/secondary-token', {
  synopsis: 'Generates the activation token of a performance secondary.',
  description: `The token works once, and gives its holder the shared data and the root key. It is in wrap_info.token, or with
secondary_public_key in data.token. A paths filter with the same id applies from the first sync on.`,
  fields: sysReplicationDrPrimarySecondaryToken.fields,
  operations: { update: { summary: 'Generate an activation token.', access: 'sudo' } },
});

export const sysReplicationPerformancePrimaryRejoinToken = declareSys({
  ...sysReplicationDrPrimaryRejoinToken,
  path: 'replication/performance/primary/rejoin-token',
});

export const sysReplicationPerformancePrimaryRevokeSecondary = withOldName('primary/revoke-secondary', {
  synopsis: 'Permanently revokes a performance secondary.',
  description: `Its link ends at once. It keeps the data that it has, and the keys for it. The id may be used for a new
token, and keeps its paths filter. If it has ever connected, the root key is then
rotated, which ends unused activation tokens. A warning says if that is not possible now.`,
  fields: { id: { type: 'string', name: true, default: '', description: 'Name of the secondary.' } },
  operations: { update: { summary: 'Revoke a performance secondary.', access: 'token' } },
});

export const sysReplicationPerformanceSecondaryEnable = withOldName('secondary/enable', {
  synopsis: 'Makes this cluster a performance secondary of another one.',
  description: `All data of this cluster is replaced, and its tokens end. The primary's data is fetched and verified beside the
old data first; when that fails, this cluster stays as it was. Afterwards it is unsealed with the primary's keys. Log in
by a replicated auth method, or generate a root token with those keys.`,
  fields: { token: { ...ACTIVATION_TOKEN, description: 'Activation token from the primary.' }, ...CONNECT },
  operations: { update: { summary: 'Enable performance replication as a secondary.', ...CONTROL } },
});

export const sysReplicationPerformanceSecondaryPromote = withOldName('secondary/promote', {
  synopsis: 'Makes this performance secondary the primary of its replication set.',
  description: `A new epoch begins. Every other cluster needs a new activation token and update-primary, and keeps its data.
The former primary is fenced as soon as it is reached, and a warning says what may be lost. Refused on a secondary that is
being resynchronized, lacks a mount, or knows of a newer primary, unless force is given.`,
  fields: {
    ...CLUSTER_ADDR,
    force: {
      type: 'bool',
      default: false,
      description:
        'Overrides the refusal to promote a secondary that is still syncing, lacks a mount, or knows of a newer primary. Risk: the new primary lacks those writes and mounts.',
    },
  },
  operations: { update: { summary: 'Promote a performance secondary.', ...CONTROL } },
});

export const sysReplicationPerformanceSecondaryDisable = withOldName('secondary/disable', {
  synopsis: 'Ends performance replication on this secondary.',
  description: `The cluster keeps its data, and accepts all writes from then on. Joining a replication set again replaces its
data. During the initial sync this brings back the cluster's own data.`,
  fields: {},
  operations: { update: { summary: 'Disable a performance secondary.', ...CONTROL } },
});

export const sysReplicationPerformanceSecondaryUpdatePrimary = withOldName('secondary/update-primary', {
  synopsis: 'Connects this performance secondary to another primary of its set, or to another address.',
  description: `No data is wiped: only what differs is transferred, and tokens and leases stay. Give a token, or an empty one
to leave the primary and stay idle, or addresses. Shared writes here that the primary lacks are kept as a stranded set first.
It also works on a fenced primary.`,
  fields: {
    token: {
      ...ACTIVATION_TOKEN,
      description: 'Activation token from the new primary. Empty: forget the primary.',
    },
    update_primary_addrs: {
      type: 'list',
      description: 'Cluster addresses (host:port) of the same primary; the first that answers is used.',
    },
    ...CONNECT,
  },
  operations: { update: { summary: 'Update the primary of this secondary.', ...CONTROL } },
});

export const sysReplicationPerformanceSecondaryGeneratePublicKey = withOldName(
  'secondary/generate-public-key',
  {
    synopsis: 'Generates a key pair for an activation token that only this cluster can read.',
    description: `Give the public key to secondary-token on the primary. Activation then needs no call to the primary's API. A
new pair replaces the last.`,
    fields: {},
    operations: { update: { summary: 'Generate a key pair.', ...CONTROL } },
  },
);

const SECONDARY_ID = { type: 'string', in: 'path', description: 'The id of the activation token.' } as const;

const FILTER_OPERATIONS = {
  read: { summary: 'Read the filter of a secondary.', access: 'token' },
  update: { summary: 'Create or replace the filter of a secondary.', access: 'token', status: 204 },
  delete: { summary: 'Delete the filter of a secondary.', access: 'token', status: 204 },
} as const;

function filterFields(allow: string, deny: string) {
  return {
    id: SECONDARY_ID,
    mode: {
      type: 'string',
      compared: 'caseless',
      choices: [allow, deny] as readonly string[],
      description: `"${allow}" (the default) replicates only these mounts; "${deny}" replicates all others.`,
    },
    paths: {
      type: 'list',
      compared: 'mount',
      description: 'Whole mounts, such as secret/ or auth/userpass/.',
    },
    dry_run: {
      type: 'bool',
      default: false,
      description: 'Change nothing, and show which mounts the secondary would gain and lose.',
    },
  } as const;
}

const FILTER_LIST = {
  synopsis: 'Lists the secondaries that have a filter.',
  description: 'key_info has the mode and the paths of each filter.',
  fields: {},
  operations: { list: { summary: 'List the filters.', access: 'token' } },
} as const;

export const sysReplicationPerformancePrimaryPathsFilter = withOldName('primary/paths-filter/{id}', {
  synopsis: 'Manages which mounts are replicated to a performance secondary.',
  description: `The data of a filtered mount is never sent. If the secondary has it already, it revokes its leases and tokens from
that mount, and deletes the data. A filter may be written before the activation token, and outlasts it. A filtered mount
stays filtered when it is moved or created again. System mounts always pass.`,
  fields: filterFields('allow', 'deny'),
  operations: FILTER_OPERATIONS,
});

export const sysReplicationPerformancePrimaryPathsFilters = withOldName('primary/paths-filter', FILTER_LIST);

export const sysReplicationPerformancePrimaryMountFilter = withOldName('primary/mount-filter/{id}', {
  synopsis: 'Manages which mounts are replicated to a performance secondary.',
  description: 'The older name of paths-filter. Both manage the same filter.',
  fields: filterFields('whitelist', 'blacklist'),
  operations: FILTER_OPERATIONS,
});

export const sysReplicationPerformancePrimaryMountFilters = withOldName('primary/mount-filter', FILTER_LIST);

export const sysReplicationPerformancePrimaryDynamicFilter = withOldName('primary/dynamic-filter/{id}', {
  synopsis: 'Shows the mounts that this primary does not send to a secondary.',
  description: 'They are those that its filter excludes now, and those that this primary lacks itself.',
  fields: { id: SECONDARY_ID },
  operations: { read: { summary: 'Show the filtered mounts of a secondary.', access: 'token' } },
});

export const sysReplicationPerformanceSecondaryDynamicFilter = withOldName('secondary/dynamic-filter/{id}', {
  synopsis: 'Shows the shared mounts that this secondary lacks.',
  description: 'A mount that a filter has just added is listed until all its data has arrived.',
  fields: { id: SECONDARY_ID },
  operations: { read: { summary: 'Show the filtered mounts of this secondary.', access: 'token' } },
});
