/** What a cluster has seen of its replication. Open like the status: nobody can log in on a standby. */
import { declare } from '../endpoint.ts';
import { UNSEALED } from './sys-states.ts';

const OPEN = {
  access: 'unauthenticated',
  unaudited: true,
  outsideTransaction: true,
  states: UNSEALED,
} as const;

export const sysReplicationDrEvents = declare({
  backend: 'sys',
  path: 'replication/dr/events',
  synopsis: 'Events of replication, in order.',
  description: `Lists what this cluster has noticed, oldest first: changes of its role, peers that fell silent or came back,
failovers, backups and drills. Each cluster keeps its own last 500 events.`,
  fields: {
    limit: { type: 'int', in: 'query', default: 100, description: 'How many of the newest events.' },
  },
  operations: { read: { summary: 'List the events.', ...OPEN } },
});

export const sysReplicationDrLag = declare({
  backend: 'sys',
  path: 'replication/dr/lag',
  synopsis: 'The lag of the last hours.',
  description: `Shows the worst lag of each step, in seconds and in records: on a primary for each secondary, on a secondary
its own. A step without a point is a time in which this cluster was down or sealed, or had no link to measure.`,
  fields: {
    window: { type: 'duration', in: 'query', description: 'How far back, from 1m to 48h; 1h when absent.' },
  },
  operations: { read: { summary: 'Read the lag over time.', ...OPEN } },
});

export const sysReplicationDrTopology = declare({
  backend: 'sys',
  path: 'replication/dr/topology',
  synopsis: 'The clusters of the set, their nodes and their links.',
  description: `Asks every cluster that this one remembers for its role, and adds the lag and the last proof of equality of
each link that ends here. The primary comes first.`,
  fields: {},
  operations: { read: { summary: 'Read the topology.', ...OPEN } },
});
