/** sys/*: health, leader, version, metrics and other status of a node. */
import { declareSys } from '../endpoint.ts';
import { ON_EACH_NODE, UNSEALED } from './sys-states.ts';

const HEALTH_CODE = { type: 'string', in: 'query' } as const;

export const sysHealth = declareSys({
  path: 'health',
  inNamespaces: true,
  synopsis: 'Reports the state of this node as an HTTP status, for load balancers.',
  description: `The status is 200 on the active node, 429 on a standby node, 472 on a DR secondary, 473 on a performance standby node,
474 on a Raft standby node without an active node, 501 before initialization, 503 when sealed or fenced, and 530 after removal
from the Raft cluster. Query parameters replace each status. The body also has the replication mode and the last WAL index.`,
  fields: {
    standbyok: {
      ...HEALTH_CODE,
      description: 'A standby node that serves no reads returns the status of an active node.',
    },
    perfstandbyok: {
      ...HEALTH_CODE,
      description: 'A performance standby node returns the status of an active node.',
    },
    ready: {
      ...HEALTH_CODE,
      description:
        'Set to true for a readiness probe: 200 if this node is active or can take over, in any DR role, and otherwise 503.',
    },
    faults: {
      ...HEALTH_CODE,
      description: 'Set to true to list the alert conditions of this node by name, for `operator dr status`.',
    },
    activecode: { ...HEALTH_CODE, description: 'Status of an active node.' },
    standbycode: { ...HEALTH_CODE, description: 'Status of a standby node.' },
    drsecondarycode: { ...HEALTH_CODE, description: 'Status of a node of a DR secondary.' },
    performancestandbycode: { ...HEALTH_CODE, description: 'Status of a performance standby node.' },
    sealedcode: { ...HEALTH_CODE, description: 'Status of a sealed node.' },
    uninitcode: { ...HEALTH_CODE, description: 'Status of a node that is not initialized.' },
    haunhealthycode: {
      ...HEALTH_CODE,
      description: 'Status of a Raft standby node that has lost the active node.',
    },
    removedcode: { ...HEALTH_CODE, description: 'Status of a node that was removed from its Raft cluster.' },
    unfitcode: {
      ...HEALTH_CODE,
      description: 'Status of a node that cannot write or audit, in place of activecode.',
    },
    fencedcode: {
      ...HEALTH_CODE,
      description: 'Status of a fenced former primary. The default is drsecondarycode, then sealedcode.',
    },
  },
  operations: {
    read: {
      summary: 'Show the health of the node.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysLeader = declareSys({
  path: 'leader',
  inNamespaces: true,
  synopsis: 'Shows which node of this cluster is active.',
  description: `Gives the addresses of the active node, whether it is this one, and since when.`,
  operations: {
    read: {
      summary: 'Show the active node.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysHaStatus = declareSys({
  path: 'ha-status',
  synopsis: 'Lists the nodes of this cluster.',
  description: `One row per node with its addresses, version and whether it is active. Requires a token,
except on a DR secondary.`,
  operations: {
    read: {
      summary: 'List the nodes of the cluster.',
      access: 'unauthenticated',
      states: UNSEALED,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysHostInfo = declareSys({
  path: 'host-info',
  synopsis: 'Shows information about the host of this node.',
  description: `Processor, memory, disk and operating system as the node sees them at the moment, and the last success
and error of each background job.`,
  operations: {
    read: { summary: 'Show host information.', access: 'token', states: ['standby', 'active'] },
  },
});

export const sysConfigStateSanitized = declareSys({
  path: 'config/state/sanitized',
  synopsis: 'Shows the active configuration, without its secrets.',
  description: `The settings of all configuration files together. Values that could be secret are left out.`,
  operations: { read: { summary: 'Show the configuration.', access: 'token' } },
});

export const sysVersionHistory = declareSys({
  path: 'version-history',
  synopsis: 'Lists the versions this cluster has run.',
  description: `One entry per version of Vault's API, as sys/health names it, with the time it first ran here, the
version before it, and the releases of this server that implemented it.`,
  operations: { list: { summary: 'List the versions that ran here.', access: 'token' } },
});

export const sysFeatures = declareSys({
  path: 'features',
  synopsis: 'Shows the features that older versions cannot read.',
  description: `"in_use" has those that this cluster has used, and since when: older versions refuse its data. "available"
has those that it can start to use. "blocked" names the nodes and secondaries that have to be upgraded first.`,
  operations: { read: { summary: 'Show the features in use, and what blocks the others.', access: 'token' } },
});

export const sysMetrics = declareSys({
  path: 'metrics',
  synopsis: 'Shows counters, gauges and summaries.',
  description: `JSON, or the text that Prometheus reads with format=prometheus. It needs a token unless the listener
is configured with unauthenticated_metrics_access; only then is it available on sealed nodes and on DR secondaries.`,
  fields: {
    format: {
      type: 'string',
      in: 'query',
      default: '',
      description: '"prometheus", or nothing for JSON. An Accept header of Prometheus has the same effect.',
    },
  },
  operations: {
    read: {
      summary: 'Show the metrics.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});
