/** Monitoring and recovery of performance replication. Most endpoints have the fields and responses of DR's. */
import { declareSys, type Endpoint } from '../endpoint.ts';
import {
  CONNECT,
  sysReplicationDrStranded,
  sysReplicationDrStrandedRecords,
  sysReplicationDrStrandedSet,
  sysReplicationReindex,
} from './sys-replication.ts';
import { sysReplicationDrEvents, sysReplicationDrLag } from './sys-replication-history.ts';
import {
  sysReplicationDrDoctor,
  sysReplicationDrPutBack,
  sysReplicationDrPutBackSet,
} from './sys-replication-safety.ts';
import { STATUS } from './sys-replication-status.ts';
import { SUDO_CONTROL } from './sys-states.ts';

/** The same endpoint below `replication/performance/`. */
function forPerformance<E extends Endpoint>(endpoint: E): Omit<E, 'path'> & { readonly path: string } {
  return { ...endpoint, path: endpoint.path.replace(/^replication\/(?:dr\/)?/, 'replication/performance/') };
}

export const sysReplicationPerformanceReindex = forPerformance(sysReplicationReindex);
export const sysReplicationPerformanceStranded = forPerformance(sysReplicationDrStranded);
export const sysReplicationPerformanceStrandedSet = forPerformance(sysReplicationDrStrandedSet);
export const sysReplicationPerformanceStrandedRecords = forPerformance(sysReplicationDrStrandedRecords);
export const sysReplicationPerformancePutBack = forPerformance(sysReplicationDrPutBack);
export const sysReplicationPerformancePutBackSet = forPerformance(sysReplicationDrPutBackSet);

export const sysReplicationPerformanceEvents = declareSys({
  ...forPerformance(sysReplicationDrEvents),
  synopsis: 'Lists performance replication events.',
  description: `Lists events, oldest first: role changes, peers that disconnected or reconnected, resynchronizations and stranded
writes. Each cluster keeps its own last 500 events.`,
});

export const sysReplicationPerformanceLag = declareSys({
  ...forPerformance(sysReplicationDrLag),
  synopsis: 'Shows the history of performance replication lag.',
  description: `Shows the highest lag in each interval, in seconds. A primary reports each secondary; a secondary reports itself.
An interval has no data point if this cluster was down or sealed, or had no link to measure.`,
});

export const sysReplicationPerformanceReadiness = declareSys({
  path: 'replication/performance/readiness',
  synopsis: 'Reports the readiness of this performance secondary or primary.',
  description: `Returns a summary and the readiness checks. Each check has a state ("go" for pass, "warn", "stop" for fail), a
reason and a remedy. A secondary also reports whether it can be promoted without force, and what that may lose.`,
  operations: { read: { summary: 'Show the readiness of performance replication.', ...STATUS } },
});

export const sysReplicationPerformanceVerdict = declareSys({
  ...sysReplicationPerformanceReadiness,
  path: 'replication/performance/verdict',
  description: 'Alias of sys/replication/performance/readiness.',
});

export const sysReplicationPerformanceDoctor = declareSys({
  path: 'replication/performance/doctor',
  synopsis: 'Diagnoses the connection from this server to a performance primary.',
  description: `Accepts the fields of secondary/enable, uses up no token and changes nothing. It checks address, DNS, route, TLS,
certificate, ALPN, proxies, clock and version. Without fields a performance secondary checks its own primary.`,
  fields: {
    token: sysReplicationDrDoctor.fields.token,
    ...CONNECT,
    primary_cluster_addr: sysReplicationDrDoctor.fields.primary_cluster_addr,
  },
  operations: { update: { summary: 'Diagnose the connection to a performance primary.', ...SUDO_CONTROL } },
});

export const sysReplicationPerformanceRetained = declareSys({
  path: 'replication/performance/retained',
  synopsis: 'Lists local data whose namespace, mount, entity or role is absent.',
  description: `A promotion or a restore may lose a shared object below which this cluster has local data. That data is out of
reach, and serves again when the object is put back or restored. A response has at most 1,000 items, sorted by ID.`,
  fields: { after: { type: 'string', description: 'List the items that follow this ID.' } },
  operations: { read: { summary: 'List the retained data of this cluster.', access: 'sudo' } },
});

export const sysReplicationPerformanceRetainedItem = declareSys({
  path: 'replication/performance/retained/{id}',
  synopsis: 'Discards retained local data.',
  description: `Revokes its leases and tokens and deletes it, in the background. This cannot be undone.`,
  fields: { id: { type: 'string', in: 'path', description: 'The ID from the list of retained data.' } },
  operations: {
    delete: { summary: 'Discard retained data.', access: 'sudo', onPerformanceSecondary: 'local' },
  },
});

export const sysReplicationTopology = declareSys({
  path: 'replication/topology',
  synopsis: 'Shows the clusters and their performance and DR links.',
  description: `Every cluster of the performance replication set, each with its DR secondaries. The clusters exchange this over
their links. The state of a link is null where this cluster has no current report of it.`,
  operations: { read: { summary: 'Read the topology.', ...STATUS } },
});
