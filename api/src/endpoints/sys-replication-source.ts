/** sys/replication/dr/source: the warm standby of a Vault or OpenBao cluster. `../warm-standby.ts` has the types of the responses. */
import { declareSys, type Field } from '../endpoint.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { STATUS } from './sys-replication-status.ts';
import { DR_OPERATION, SUDO_CONTROL } from './sys-states.ts';

const SECRET = { type: 'string', pasted: true, sensitive: true } as const;

const SETTINGS = {
  addresses: {
    type: 'list',
    description: 'API addresses of the source (https://host:8200): each of its nodes, or a load balancer.',
  },
  token: { ...SECRET, description: 'Token of the source that may read sys/storage/raft/snapshot.' },
  role_id: { ...SECRET, description: 'AppRole role ID, instead of a token.' },
  secret_id: { ...SECRET, description: 'AppRole secret ID.' },
  approle_mount: { type: 'string', description: 'Path of that auth method. Defaults to "approle".' },
  interval: { type: 'duration', description: 'Time between two snapshots, from 1s to 24h. Defaults to 30s.' },
  exclude: { type: 'list', description: 'Paths that are not converted, as in a restore.' },
  ca_cert: {
    type: 'string',
    public: true,
    description: "PEM certificates of the source's CA. Defaults to the CAs of this host.",
  },
  tls_server_name: {
    type: 'string',
    description: "Name in the source's certificate, if not that of its host.",
  },
  client_cert_pem: { type: 'string', public: true, description: 'Client certificate in PEM.' },
  client_key_pem: { type: 'string', sensitive: true, description: 'Private key of that certificate in PEM.' },
} as const satisfies Record<string, Field>;

export const sysReplicationDrSourceEnable = declareSys({
  path: 'replication/dr/source/enable',
  synopsis: 'Makes this cluster the warm standby of a Vault or OpenBao cluster.',
  description: `This cluster becomes a DR secondary that pulls and converts the source's Raft snapshots. All its data and its key
shares are replaced by the source's. Until the first conversion has succeeded, secondary/disable brings them back. It cannot
fence the source or fail back to it.`,
  fields: SETTINGS,
  operations: { update: { summary: 'Enable the warm standby.', ...SUDO_CONTROL } },
});

export const sysReplicationDrSource = declareSys({
  path: 'replication/dr/source',
  synopsis: 'Shows or changes the settings of this warm standby.',
  description: `A read also names what blocks the conversion. A write changes the given fields, and pulls a snapshot at once. New
addresses or TLS settings need the credential again. Until the first conversion has succeeded, this cluster's own tokens apply.`,
  fields: { ...DR_OPERATION_TOKEN, ...SETTINGS },
  operations: {
    read: { summary: 'Show the settings and the blockers.', ...DR_OPERATION },
    update: { summary: 'Change the settings.', ...DR_OPERATION, sudo: true },
  },
});

export const sysReplicationDrSourceKey = declareSys({
  path: 'replication/dr/source/key',
  synopsis: 'Accepts one unseal key share of the source.',
  description: `A source with a Shamir seal needs a quorum once, and again after each rekey. Like sys/unseal, this needs no token.`,
  fields: {
    key: { ...SECRET, default: '', description: 'One key share of the source, hex or base64.' },
    reset: { type: 'bool', default: false, description: 'Discard the shares submitted so far.' },
  },
  operations: { update: { summary: 'Submit a key share of the source.', ...STATUS } },
});
