/** sys/replication/*: disaster-recovery replication. */
import { declareSys, type Field } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { CONTROL, DR_OPERATION, SUDO_CONTROL } from './sys-states.ts';

/** Operations that end the primary role. On a fenced cluster, a DR operation token authorizes them too. */
const LEAVING = { ...CONTROL, states: ['active', 'fenced'], onFenced: 'dr-operation' } as const;

export const CLUSTER_ADDR = {
  primary_cluster_addr: {
    type: 'string',
    default: '',
    description:
      'Address (host:port) at which secondaries reach this cluster, when it differs from site_addr or cluster_addr: a load balancer that passes TCP through, for example.',
  },
} as const satisfies Record<string, Field>;

const DISABLE_FORCE = {
  force: {
    type: 'bool',
    default: false,
    description:
      'Overrides the refusal to serve while another cluster does so in place of this one. Risk: both accept writes (split brain), and neither gets those of the other.',
  },
} as const satisfies Record<string, Field>;

export const CONNECT = {
  primary_api_addr: {
    type: 'string',
    default: '',
    description: 'API address of the primary (https://host:8200); needed when the token carries none.',
  },
  ca_file: {
    type: 'string',
    default: '',
    description: "File on this server with the PEM certificate that signed the primary's API certificate.",
  },
  ca_path: {
    type: 'string',
    default: '',
    description: 'Directory on this server with such files.',
  },
  ca_cert: {
    type: 'string',
    public: true,
    default: '',
    description: 'The PEM certificate itself, so that no file on the server is needed.',
  },
  client_cert_pem: {
    type: 'string',
    public: true,
    default: '',
    description: "Client certificate in PEM, when the primary's API asks for one.",
  },
  client_key_pem: {
    type: 'string',
    default: '',
    sensitive: true,
    description: 'Private key of that certificate in PEM.',
  },
} as const satisfies Record<string, Field>;

const REINDEX = {
  diff: {
    type: 'bool',
    default: false,
    description: 'Accepted for compatibility; every reindex compares all keys.',
  },
  force: {
    type: 'bool',
    default: false,
    description:
      'Overrides the refusal to reindex damaged data that could not be repaired. Risk: unreadable entries of secrets engines are permanently deleted, even transit keys and certificate revocations.',
  },
  skip_flush: {
    type: 'bool',
    default: false,
    description: 'Accepted for compatibility; the index is durable with the data, there is nothing to flush.',
  },
} as const satisfies Record<string, Field>;

const REINDEX_HELP = `Recomputes the Merkle tree from the stored data, in the background and while the cluster is in
use. The tree is part of every commit, so replication never depends on a reindex. Damaged entries are repaired
first. If some remain, the reindex is refused unless "force" is set. The status shows its progress.`;

const CHECK_HELP = `Recomputes the Merkle roots from the stored data and compares them with the tree, while
the cluster is in use. The report names what differs as pages and subpages, and "damaged_entries" has the first
100 storage keys. Damage is then repaired in the background.`;

const RECOVER_HELP = `Closes all replication links, clears errors and reconnects. Use it after replication stopped
because repeated synchronizations did not converge, or when a link hangs.`;

export const sysReplicationRecover = declareSys({
  path: 'replication/recover',
  synopsis: 'Restarts replication.',
  description: RECOVER_HELP,
  operations: { update: { summary: 'Restart replication.', ...CONTROL } },
});

export const sysReplicationReindex = declareSys({
  path: 'replication/reindex',
  synopsis: 'Rebuilds the Merkle tree.',
  description: REINDEX_HELP,
  fields: REINDEX,
  operations: { update: { summary: 'Rebuild the Merkle tree.', ...SUDO_CONTROL } },
});

export const sysReplicationDrReindex = declareSys({
  path: 'replication/dr/reindex',
  synopsis: 'Rebuilds the Merkle tree.',
  description: REINDEX_HELP,
  fields: REINDEX,
  operations: { update: { summary: 'Rebuild the Merkle tree.', ...SUDO_CONTROL } },
});

export const sysReplicationMerkleCheck = declareSys({
  path: 'replication/merkle-check',
  synopsis: 'Checks the Merkle tree against the data.',
  description: CHECK_HELP,
  operations: {
    read: { summary: 'Check the Merkle tree.', ...CONTROL },
    update: { summary: 'Check the Merkle tree.', ...CONTROL },
  },
});

export const sysReplicationDrPrimaryEnable = declareSys({
  path: 'replication/dr/primary/enable',
  synopsis: 'Makes this cluster the primary of a new DR replication set.',
  description: `The replication set gets its own ID and CA. Nothing else changes for clients. Create a
token for each secondary afterwards. On a serving primary, another primary_cluster_addr replaces the one that it advertises,
and an empty one removes it.`,
  fields: {
    primary_cluster_addr: { type: 'string', description: CLUSTER_ADDR.primary_cluster_addr.description },
  },
  operations: { update: { summary: 'Enable DR replication as a primary.', ...CONTROL } },
});

export const sysReplicationDrPrimaryDemote = declareSys({
  path: 'replication/dr/primary/demote',
  synopsis: 'Makes this primary an idle secondary of its set.',
  description: `Writes stop, connected secondaries get the last WAL entries and are told that these are the last, then this
cluster becomes a secondary that serves no clients and has no primary. It keeps its data and the ID of its
replication set: update-primary connects it to the new primary without a wipe. Use it before a planned promotion, and on an old primary that
comes back. A fenced primary accepts a DR operation token as well as its own tokens.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    cluster: {
      type: 'string',
      default: '',
      description: 'Name or ID of the cluster that is meant. Any other refuses.',
    },
  },
  operations: { update: { summary: 'Demote this primary.', ...LEAVING } },
});

export const sysReplicationDrPrimaryDisable = declareSys({
  path: 'replication/dr/primary/disable',
  synopsis: 'Ends DR replication on this primary.',
  description: `The ID of the replication set, its CA and the list of secondaries are erased; the data stays and this cluster
runs standalone. Secondaries can no longer connect. Enabling it again creates a new set. Refused on a primary that was
replaced by another cluster, unless force is given: rejoin it with replication/dr/follow instead. A fenced primary also
accepts a DR operation token.`,
  fields: { ...DR_OPERATION_TOKEN, ...DISABLE_FORCE },
  operations: { update: { summary: 'Disable DR replication.', ...LEAVING } },
});

export const sysReplicationDrPrimarySecondaryToken = declareSys({
  path: 'replication/dr/primary/secondary-token',
  synopsis: 'Generates the activation token of a secondary.',
  description: `The token lets one cluster become a secondary of this one, once, within its TTL. Treat it like a root
token. It is wrapped as a JWT that carries the API address of this cluster; with secondary_public_key it is
encrypted to that key instead, and the secondary needs no access to this API.`,
  fields: {
    id: {
      type: 'string',
      name: true,
      default: '',
      description: 'Name of the secondary, unique here. It is shown in the status to anybody: no secrets.',
    },
    ttl: { type: 'duration', default: '30m', description: 'How long the token may be used.' },
    secondary_public_key: {
      type: 'string',
      public: true,
      default: '',
      description:
        'The public key from secondary/generate-public-key on the cluster that becomes the secondary.',
    },
  },
  operations: { update: { summary: 'Generate an activation token.', access: 'sudo' } },
});

export const sysReplicationDrPrimaryRejoinToken = declareSys({
  path: 'replication/dr/primary/rejoin-token',
  synopsis:
    'Generates an activation token that only a present or former member of the replication set can use.',
  description: `Give data.token to secondary/update-primary. It is encrypted under a key of the replication set, so it
cannot enroll a new cluster, and needs no access to this API. A policy that denies secondary-token denies this path too.`,
  fields: sysReplicationDrPrimarySecondaryToken.fields,
  operations: { update: { summary: 'Generate a rejoin token.', access: 'sudo' } },
});

export const sysReplicationDrPrimaryRevokeSecondary = declareSys({
  path: 'replication/dr/primary/revoke-secondary',
  synopsis: 'Permanently revokes a secondary.',
  description: `Its link ends at once and neither its certificate nor its activation token are accepted again. Its data
stays where it is. The id may be used for a new token. If it has ever connected, the root key is then
rotated, which ends unused activation tokens. A warning says if that is not possible now.`,
  fields: { id: { type: 'string', name: true, default: '', description: 'Name of the secondary.' } },
  operations: { update: { summary: 'Revoke a secondary.', status: 204, ...CONTROL } },
});

export const sysReplicationDrStranded = declareSys({
  path: 'replication/dr/stranded',
  synopsis: 'Lists writes that were kept when this cluster rejoined its set.',
  description: `A former primary may hold writes that its successor never got. Before they are replaced they are kept
as a stranded set, encrypted like all data. This lists each set with its time, its number of writes and its WAL range.`,
  operations: { read: { summary: 'List stranded sets.', ...SUDO_CONTROL } },
});

const STRANDED_SET = {
  id: { type: 'string', in: 'path', description: 'ID of the stranded set.' },
  from: { type: 'int', in: 'query', default: 0, description: 'First WAL index to show.' },
  limit: { type: 'int', in: 'query', default: 1000, description: 'Approximate number of changes to return.' },
} as const satisfies Record<string, Field>;

const STRANDED_SET_HELP = `Each change names the index and time of its WAL entry, the storage key, whether it was written or
deleted, and the request path and version of what belongs to a key-value mount. Values are not shown. Deleting a set
drops its data permanently.`;

const DROP = {
  force: {
    type: 'bool',
    in: 'query',
    default: false,
    description: OVERRIDES.dropStranded,
  },
} as const satisfies Record<string, Field>;

export const sysReplicationDrStrandedSet = declareSys({
  path: 'replication/dr/stranded/{id}',
  synopsis: 'Shows the changes in a stranded set, or drops it.',
  description: STRANDED_SET_HELP,
  fields: { ...STRANDED_SET, ...DROP },
  operations: {
    read: { summary: 'Show the changes of a stranded set.', ...SUDO_CONTROL },
    delete: { summary: 'Drop a stranded set.', status: 204, ...SUDO_CONTROL },
  },
});

const STRANDED_RECORDS_HELP = `For reading lost values; replication/dr/put-back puts them back. A write to a key-value mount comes with its request path and,
where it was written, with its value as the mount stored it; of everything else (tokens, policies, mounts, keys)
only the storage key is shown. Entries that were kept because the WAL did not go back far enough come last,
without an index.`;

const STRANDED_RECORDS = {
  ...STRANDED_SET,
  limit: { type: 'int', in: 'query', default: 500, description: 'Approximate number of changes to return.' },
} as const satisfies Record<string, Field>;

export const sysReplicationDrStrandedRecords = declareSys({
  path: 'replication/dr/stranded/{id}/records',
  synopsis: 'Exports the writes in a stranded set, with their values.',
  description: STRANDED_RECORDS_HELP,
  fields: STRANDED_RECORDS,
  operations: { read: { summary: 'Export the writes of a stranded set.', ...SUDO_CONTROL } },
});

export const sysReplicationDrSecondaryEnable = declareSys({
  path: 'replication/dr/secondary/enable',
  synopsis: 'Makes this cluster a DR secondary of another one.',
  description: `All data of this cluster is replaced by the primary's: tokens, policies, secrets and unseal keys. The
primary's data is fetched and verified beside the old data first; when anything fails before that is complete,
this cluster stays as it was. Afterwards it is unsealed with the primary's keys.`,
  fields: {
    token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Activation token from the primary.',
    },
    ...CONNECT,
  },
  operations: { update: { summary: 'Enable DR replication as a secondary.', ...CONTROL } },
});

export const sysReplicationDrSecondaryGeneratePublicKey = declareSys({
  path: 'replication/dr/secondary/generate-public-key',
  synopsis: 'Generates a key pair for an activation token that only this cluster can read.',
  description: `Give the public key to secondary-token on the primary. The private key stays here until a connection with
such a token has succeeded; a new pair replaces it. On a DR secondary this is a DR operation.`,
  fields: DR_OPERATION_TOKEN,
  operations: { update: { summary: 'Generate a key pair.', ...DR_OPERATION } },
});

export const WITHOUT_WITNESS = {
  without_witness: {
    type: 'bool',
    default: false,
    description: OVERRIDES.withoutWitness,
  },
} as const satisfies Record<string, Field>;

export const sysReplicationDrSecondaryPromote = declareSys({
  path: 'replication/dr/secondary/promote',
  synopsis: 'Makes this DR secondary the primary of its set.',
  description: `It serves clients with everything the primary had: tokens, leases, secrets. A new epoch begins with a new
data key; the former primary is told and stops accepting writes as soon as it is reached. Other secondaries need
new tokens. Refused with 503 while data is being synchronized, and with 400 on a former primary that was replaced and
where no audit device can be opened, unless force is given. The status says beforehand what a promotion stops and
loses.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    ...CLUSTER_ADDR,
    force: {
      type: 'bool',
      default: false,
      description: OVERRIDES.promote,
    },
    ...WITHOUT_WITNESS,
  },
  operations: { update: { summary: 'Promote this secondary.', ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryDisable = declareSys({
  path: 'replication/dr/secondary/disable',
  synopsis: 'Ends DR replication on this secondary.',
  description: `This cluster becomes an ordinary one with the data, keys and tokens of the primary: a second cluster that
accepts writes. Guard it like promote. It is a copy, which rotates and revokes nothing of the primary's until
replace-original. During the initial sync it keeps its previous data, and accepts
one of its own tokens. Refused on a former primary that another cluster has replaced, unless force is given.`,
  fields: { ...DR_OPERATION_TOKEN, ...DISABLE_FORCE },
  operations: { update: { summary: 'Disable DR replication.', ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryUpdatePrimary = declareSys({
  path: 'replication/dr/secondary/update-primary',
  synopsis: 'Connects this secondary to another primary of its set, or to another address.',
  description: `No data is wiped: only what differs is transferred. Writes here that the primary does not have are kept as a
stranded set first. Give a token, or an empty one to leave the primary and stay idle, or addresses.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Activation token from the new primary. Empty: forget the primary.',
    },
    update_primary_addrs: {
      type: 'list',
      description: 'Cluster addresses (host:port) of the same primary; the first that answers is used.',
    },
    force: {
      type: 'bool',
      default: false,
      description:
        'Overrides the refusal to join another replication set. Risk: all data, tokens and key shares of this cluster are replaced.',
    },
    ...CONNECT,
  },
  operations: { update: { summary: 'Update the primary of this secondary.', ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryRecover = declareSys({
  path: 'replication/dr/secondary/recover',
  synopsis: 'Restarts replication on this secondary.',
  description: RECOVER_HELP,
  fields: DR_OPERATION_TOKEN,
  operations: { update: { summary: 'Restart replication.', ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryReindex = declareSys({
  path: 'replication/dr/secondary/reindex',
  synopsis: 'Rebuilds the Merkle tree of this secondary.',
  description: REINDEX_HELP,
  fields: { ...DR_OPERATION_TOKEN, ...REINDEX },
  operations: { update: { summary: 'Rebuild the Merkle tree.', ...DR_OPERATION, sudo: true } },
});

export const sysReplicationDrSecondaryMerkleCheck = declareSys({
  path: 'replication/dr/secondary/merkle-check',
  synopsis: 'Checks the Merkle tree of this secondary against its data.',
  description: CHECK_HELP,
  fields: DR_OPERATION_TOKEN,
  operations: { update: { summary: 'Check the Merkle tree.', ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryOperationTokenDelete = declareSys({
  path: 'replication/dr/secondary/operation-token/delete',
  synopsis: 'Deletes the DR operation token of this secondary.',
  description: `The token does not expire; delete it when the operation is done. A promotion deletes it too.`,
  fields: DR_OPERATION_TOKEN,
  operations: { update: { summary: 'Delete the DR operation token.', status: 204, ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryConfigReload = declareSys({
  path: 'replication/dr/secondary/config/reload/{subsystem}',
  synopsis: 'Reloads a part of the configuration on this secondary.',
  description: `For scripts written for Vault Enterprise, which reload the license with it. There is no license here: the
call is checked, answered and changes nothing.`,
  fields: {
    ...DR_OPERATION_TOKEN,
    subsystem: { type: 'string', in: 'path', description: 'Part to reload: license.' },
  },
  operations: { update: { summary: 'Reload configuration.', status: 204, ...DR_OPERATION } },
});

export const sysReplicationDrSecondaryStranded = declareSys({
  path: 'replication/dr/secondary/stranded',
  synopsis: 'Lists writes that were kept when this cluster rejoined its set.',
  description: `As replication/dr/stranded, on a DR secondary.`,
  fields: DR_OPERATION_TOKEN,
  operations: { read: { summary: 'List stranded sets.', ...DR_OPERATION, sudo: true } },
});

export const sysReplicationDrSecondaryStrandedSet = declareSys({
  path: 'replication/dr/secondary/stranded/{id}',
  synopsis: 'Shows the changes in a stranded set, or drops it.',
  description: STRANDED_SET_HELP,
  fields: { ...DR_OPERATION_TOKEN, ...STRANDED_SET, ...DROP },
  operations: {
    read: { summary: 'Show the changes of a stranded set.', ...DR_OPERATION, sudo: true },
    delete: { summary: 'Drop a stranded set.', status: 204, ...DR_OPERATION, sudo: true },
  },
});

export const sysReplicationDrSecondaryStrandedRecords = declareSys({
  path: 'replication/dr/secondary/stranded/{id}/records',
  synopsis: 'Exports the writes in a stranded set, with their values.',
  description: STRANDED_RECORDS_HELP,
  fields: { ...DR_OPERATION_TOKEN, ...STRANDED_RECORDS },
  operations: { read: { summary: 'Export the writes of a stranded set.', ...DR_OPERATION, sudo: true } },
});
