/**
 * The replication status endpoints. They have their own file because every page of the Web UI polls them, and should not have to
 * load the commands.
 */
import { declareSys } from '../endpoint.ts';
import { UNSEALED } from './sys-states.ts';

export const STATUS = {
  access: 'unauthenticated',
  unaudited: true,
  outsideTransaction: true,
  states: UNSEALED,
} as const;

const STATUS_HELP = `Vault's fields keep their names and types. Additional fields show the current primary, whether a
primary is protected, how far a secondary is behind, what its promotion would stop and lose, what its host lacks for it,
and which commands are allowed now. An unknown value is null.`;

export const sysReplicationStatus = declareSys({
  path: 'replication/status',
  synopsis: 'Shows the state of DR and performance replication.',
  description: `Both modes in one response. ${STATUS_HELP}`,
  operations: { read: { summary: 'Show the state of replication.', ...STATUS } },
});

export const sysReplicationDrStatus = declareSys({
  path: 'replication/dr/status',
  synopsis: 'Shows the state of DR replication.',
  description: STATUS_HELP,
  operations: { read: { summary: 'Show the state of DR replication.', ...STATUS } },
});

export const ALSO_SEALED = { ...STATUS, states: ['sealed', ...UNSEALED] } as const;

export const sysReplicationDrServing = declareSys({
  path: 'replication/dr/serving',
  synopsis: 'Reports which cluster of the replication set is the active primary.',
  description: `Queries every known cluster, even while this server is sealed. Each DR secondary reports the time and address
of its last contact with the primary. "serving" has the "cluster_name" and "api_address" of the primary, or is null.
"clusters" has the "state" and "epoch" of each cluster.`,
  operations: { read: { summary: 'Find the active primary.', ...ALSO_SEALED } },
});
