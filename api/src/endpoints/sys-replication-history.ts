/**
 * A cluster's replication events, lag history and topology. Unauthenticated like the status, because nobody can log in on a DR
 * secondary.
 */
import { declareSys } from '../endpoint.ts';
import { UNSEALED } from './sys-states.ts';

const UNAUTHENTICATED = {
  access: 'unauthenticated',
  unaudited: true,
  outsideTransaction: true,
  states: UNSEALED,
} as const;

export const sysReplicationDrEvents = declareSys({
  path: 'replication/dr/events',
  synopsis: 'Lists replication events.',
  description: `Lists events, oldest first: role changes, peers that disconnected or reconnected,
failovers, backups and drills. Each cluster keeps its own last 500 events.`,
  fields: {
    limit: { type: 'int', in: 'query', default: 100, description: 'Number of most recent events to return.' },
  },
  operations: { read: { summary: 'List the events.', ...UNAUTHENTICATED } },
});

export const sysReplicationDrLag = declareSys({
  path: 'replication/dr/lag',
  synopsis: 'Shows the history of replication lag.',
  description: `Shows the highest lag in each interval, in seconds and in WAL entries. A primary reports each secondary; a
secondary reports itself. An interval has no data point if this cluster was down or sealed, or had no link to measure.`,
  fields: {
    window: { type: 'duration', in: 'query', description: 'How far back, from 1m to 48h; 1h when absent.' },
  },
  operations: { read: { summary: 'Read the lag over time.', ...UNAUTHENTICATED } },
});

export const sysReplicationDrTopology = declareSys({
  path: 'replication/dr/topology',
  synopsis: 'Shows the clusters, nodes and links of the replication set.',
  description: `Queries the role of every known cluster. For each link to this cluster, adds the lag and the time when the
Merkle roots last matched. The primary comes first.`,
  fields: {
    health: {
      type: 'bool',
      description: 'Adds to each cluster the "health" of its nodes. Ignored without a valid token.',
    },
  },
  operations: { read: { summary: 'Read the topology.', ...UNAUTHENTICATED } },
});
