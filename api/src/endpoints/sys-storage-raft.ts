/** sys/storage/raft/*: the nodes of a cluster whose storage type is raft. */
import { declareSys } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { ON_EACH_NODE, UNSEALED } from './sys-states.ts';

const ON_DR_SECONDARY = { onDrSecondary: 'dr-operation', states: ['active', 'dr-secondary'] } as const;
/** These operations call other nodes, which a transaction must not wait for. */
const WITH_TOKEN = { access: 'token', outsideTransaction: true, ...ON_DR_SECONDARY } as const;
/** A read through POST, for clients that send a DR operation token in the body. */
const READ_BY_UPDATE = { access: 'dr-operation', outsideTransaction: true, states: UNSEALED } as const;

export const sysStorageRaftConfiguration = declareSys({
  path: 'storage/raft/configuration',
  synopsis: 'Shows the nodes of this cluster.',
  description: `One row per node with its address, and whether it leads and votes. On a DR secondary a DR
operation token takes the place of other tokens, in the body of an update or as X-Vault-Token.`,
  fields: DR_OPERATION_TOKEN,
  operations: {
    read: { summary: 'Show the nodes.', ...WITH_TOKEN },
    update: { summary: 'Show the nodes of a DR secondary.', ...READ_BY_UPDATE },
  },
});

const SERVER_ID = {
  server_id: { type: 'string', default: '', description: 'ID of the node (node_id of its storage).' },
  ...DR_OPERATION_TOKEN,
} as const;

export const sysStorageRaftRemovePeer = declareSys({
  path: 'storage/raft/remove-peer',
  synopsis: 'Removes a node from this cluster.',
  description: `The node loses its access to the cluster. A removal that would cost the quorum is refused, and so is
that of the only node. Removing an unknown node succeeds.`,
  fields: SERVER_ID,
  operations: {
    update: { summary: 'Remove a node.', ...WITH_TOKEN, status: 204 },
  },
});

export const sysStorageRaftPromote = declareSys({
  path: 'storage/raft/promote',
  synopsis: 'Lets a permanent non-voter become a voter.',
  description: 'Autopilot gives the node its vote once it is healthy and stable.',
  fields: SERVER_ID,
  operations: { update: { summary: 'Promote a node.', ...WITH_TOKEN, status: 204 } },
});

export const sysStorageRaftDemote = declareSys({
  path: 'storage/raft/demote',
  synopsis: 'Makes a node a permanent non-voter.',
  description:
    'A non-voter never becomes active. Refused for the active node, and where it would cost the quorum.',
  fields: SERVER_ID,
  operations: { update: { summary: 'Demote a node.', ...WITH_TOKEN, status: 204 } },
});

export const sysStorageRaftAutopilotState = declareSys({
  path: 'storage/raft/autopilot/state',
  synopsis: 'Shows how healthy the nodes of this cluster are.',
  description: `Shows the health and log position of each node, the failure tolerance, redundancy zones and the
progress of an automated upgrade. On a DR secondary, use a DR operation token.`,
  fields: DR_OPERATION_TOKEN,
  operations: {
    read: { summary: 'Show the health of the nodes.', ...WITH_TOKEN },
    update: { summary: 'Show the health of the nodes of a DR secondary.', ...READ_BY_UPDATE },
  },
});

export const sysStorageRaftAutopilotConfiguration = declareSys({
  path: 'storage/raft/autopilot/configuration',
  synopsis: 'Shows or sets when a node counts as unhealthy or dead.',
  description: `The settings belong to this cluster. One that has none inherits those of its former primary at a
promotion, or of a restored snapshot. An update of a DR secondary
that carries nothing but its DR operation token shows the settings.`,
  fields: {
    cleanup_dead_servers: { type: 'bool', description: 'Whether dead nodes are removed automatically.' },
    last_contact_threshold: {
      type: 'duration',
      description: 'Time without contact after which a node is unhealthy.',
    },
    dead_server_last_contact_threshold: {
      type: 'duration',
      description:
        'Time without contact after which a node is dead; at least one minute when dead nodes are removed.',
    },
    max_trailing_logs: {
      type: 'int',
      description: 'Raft log entries a node may be behind before it counts as unhealthy.',
    },
    min_quorum: {
      type: 'int',
      description: 'Minimum number of voters; at least 3 when dead nodes are removed.',
    },
    server_stabilization_time: {
      type: 'duration',
      description: 'How long a new node must be healthy before it votes.',
    },
    disable_upgrade_migration: {
      type: 'bool',
      description: 'Whether autopilot ignores versions when it chooses the voters.',
    },
    ...DR_OPERATION_TOKEN,
  },
  operations: {
    read: { summary: 'Show the settings.', ...WITH_TOKEN },
    update: { summary: 'Change settings.', ...WITH_TOKEN, status: 204 },
  },
});

/** A joining node has no token. It proves that it can open the seal instead. */
const JOINING = { access: 'unauthenticated', states: UNSEALED, outsideTransaction: true } as const;

export const sysStorageRaftBootstrapChallenge = declareSys({
  path: 'storage/raft/bootstrap/challenge',
  synopsis: 'Gives a challenge to a node that wants to join this cluster.',
  description: `Called by the joining node. The response includes the encrypted root key, which only the cluster's seal or
its unseal keys decrypt.`,
  fields: { server_id: { type: 'string', default: '', description: 'ID of the node that wants to join.' } },
  operations: { update: { summary: 'Ask to join.', ...JOINING } },
});

export const sysStorageRaftBootstrapAnswer = declareSys({
  path: 'storage/raft/bootstrap/answer',
  synopsis: 'Admits a node that has answered its challenge.',
  description: `Called by the joining node, to prove the cluster's current seal. The first join converts a lone node to a
cluster.`,
  fields: {
    server_id: { type: 'string', default: '', description: 'ID of the node that wants to join.' },
    answer: { type: 'string', default: '', sensitive: true, description: 'Its answer to the challenge.' },
    cluster_addr: { type: 'string', default: '', description: 'Host and port of its cluster address.' },
    non_voter: { type: 'bool', default: false, description: 'Whether it joins without a vote.' },
    challenge: { type: 'string', default: '', description: 'The challenge that it answers.' },
    nonce: { type: 'string', default: '', description: 'Its own random value.' },
    unseal_key: {
      type: 'string',
      default: '',
      sensitive: true,
      description: 'The key that its shares combine to, encrypted.',
    },
    version: { type: 'string', default: '', description: 'Its version.' },
    upgrade_version: { type: 'string', default: '', description: 'Its autopilot_upgrade_version.' },
    redundancy_zone: { type: 'string', default: '', description: 'Its autopilot_redundancy_zone.' },
    etcd_version: { type: 'string', default: '', description: 'The version of its etcd.' },
    features: { type: 'list', description: 'The features that its version supports.' },
  },
  operations: { update: { summary: 'Answer the challenge.', ...JOINING } },
});

export const sysStorageRaftJoin = declareSys({
  path: 'storage/raft/join',
  synopsis: 'Makes this uninitialized node join a Raft cluster.',
  description: `With a Shamir seal the node then needs the cluster's unseal keys. With an auto seal it joins by itself. A
node that has data is never changed.`,
  fields: {
    leader_api_addr: { type: 'string', default: '', description: 'API address of the leader.' },
    leader_ca_cert: {
      type: 'string',
      public: true,
      default: '',
      description: 'CA certificate of the leader.',
    },
    leader_client_cert: {
      type: 'string',
      public: true,
      default: '',
      description: 'Client certificate (PEM) to present to the leader.',
    },
    leader_client_key: {
      type: 'string',
      default: '',
      sensitive: true,
      description: 'Key of the client certificate.',
    },
    leader_tls_servername: {
      type: 'string',
      default: '',
      description: 'TLS server name to expect in the certificate of the leader.',
    },
    auto_join: { type: 'string', default: '', description: 'Cloud auto-join configuration.' },
    auto_join_scheme: {
      type: 'string',
      default: '',
      description: 'Scheme of the addresses that auto_join discovers.',
    },
    auto_join_port: {
      type: 'int',
      default: 0,
      description: 'Port of the addresses that auto_join discovers.',
    },
    retry: {
      type: 'bool',
      default: false,
      description: 'Whether to retry in the background until the join succeeds.',
    },
    non_voter: { type: 'bool', default: false, description: 'Whether to join without a vote.' },
  },
  operations: {
    update: { summary: 'Join another cluster.', ...JOINING, states: ON_EACH_NODE, unaudited: true },
  },
});

const SNAPSHOT = `A snapshot is one file with all data of this cluster, encrypted as in storage: it requires the
unseal keys of the cluster that it was taken from.`;

/** These operations take time in proportion to the data, and must not block other requests. */
const LONG_RUNNING = { access: 'token', outsideTransaction: true } as const;
const UPLOAD = { ...LONG_RUNNING, stream: 'upload' } as const;
const REVIVE = {
  revive_credentials: { type: 'bool', in: 'query', default: false, description: OVERRIDES.reviveCredentials },
} as const;

const REPLACE_ORIGINAL = {
  replace_original: { type: 'bool', in: 'query', default: false, description: OVERRIDES.replaceOriginal },
} as const;

export const sysStorageRaftSnapshot = declareSys({
  path: 'storage/raft/snapshot',
  synopsis: 'Saves or restores a snapshot.',
  description: `${SNAPSHOT} Every storage backend supports snapshots. A DR secondary saves one for a DR operation token,
given as X-Vault-Token.`,
  fields: {
    keep_keys: {
      type: 'bool',
      in: 'query',
      default: false,
      description: OVERRIDES.keepKeys,
    },
    ...REVIVE,
  },
  operations: {
    read: { summary: 'Save a snapshot.', stream: 'download', ...LONG_RUNNING, ...ON_DR_SECONDARY },
    update: { summary: 'Restore a snapshot.', ...UPLOAD, status: 204 },
  },
});

export const sysStorageRaftSnapshotForce = declareSys({
  path: 'storage/raft/snapshot-force',
  synopsis: 'Restores a snapshot even if its unseal keys differ.',
  description: `${SNAPSHOT} If they differ from the current keys, the server is sealed afterwards and must be unsealed with them.
It also takes a snapshot of Vault or OpenBao, as sys/storage/raft/snapshot-convert does.
${OVERRIDES.restore}`,
  fields: { ...REVIVE, ...REPLACE_ORIGINAL },
  operations: { update: { summary: 'Restore a snapshot.', ...UPLOAD, status: 204 } },
});

const CONVERSION_FIELDS = {
  exclude: {
    type: 'list',
    in: 'query',
    description: 'Path of a namespace, mount or item to leave out. Repeat the parameter for each one.',
  },
  keep_closed: {
    type: 'bool',
    in: 'query',
    default: false,
    description: 'Keep what cannot be converted as closed items (see sys/closed), instead of failing.',
  },
} as const;

export const sysStorageRaftSnapshotConvert = declareSys({
  path: 'storage/raft/snapshot-convert',
  synopsis: 'Replaces all data with that of a Vault or OpenBao snapshot.',
  description: `This cluster becomes a copy, which rotates and revokes nothing of the source's, unless replace_original is set.

The body is the snapshot. Every node then reports that it is sealed, and takes the key shares of the source at
sys/unseal. With the auto seal of the source, the conversion starts at once. It may outlast the request: "restore" in
sys/seal-status shows its progress. After a failure the cluster serves its former data again.`,
  fields: { ...CONVERSION_FIELDS, ...REPLACE_ORIGINAL },
  operations: { update: { summary: 'Restore a Vault or OpenBao snapshot.', ...UPLOAD, status: 204 } },
});

export const sysStorageRaftSnapshotDryRun = declareSys({
  path: 'storage/raft/snapshot-dry-run',
  synopsis: 'Reports what the restore of a Vault or OpenBao snapshot would convert.',
  description: `The body is the snapshot. The server changes nothing, and keeps serving. The response is the status of
sys/storage/raft/conversion: submit the key shares there, and read the report. It needs sudo, because it opens the
audit devices that the snapshot names, which may create an empty file.`,
  fields: CONVERSION_FIELDS,
  operations: { update: { summary: 'Start a dry run.', ...UPLOAD, access: 'sudo' } },
});

const ALSO_PENDING = { ...LONG_RUNNING, duringRestore: true } as const;

export const sysStorageRaftConversion = declareSys({
  path: 'storage/raft/conversion',
  synopsis: 'Shows or cancels the latest restore that needs key shares, or dry run.',
  description: `Until a restore has completed, the tokens of the former data are valid here. Afterwards those of the source are.
The report of a restore is stored; that of a dry run is kept in the memory of the active node.`,
  fields: {
    id: {
      type: 'string',
      default: '',
      description: 'ID of the dry run that the share is for, or of the run to cancel.',
    },
    key: {
      type: 'string',
      pasted: true,
      default: '',
      sensitive: true,
      description: 'One key share of the source, hex or base64.',
    },
  },
  operations: {
    read: { summary: 'Show the status and the report.', ...ALSO_PENDING },
    update: { summary: 'Submit a key share to a dry run.', ...LONG_RUNNING },
    delete: {
      summary: 'Cancel it, or dismiss the notice of a failed restore.',
      ...ALSO_PENDING,
      status: 204,
    },
  },
});
