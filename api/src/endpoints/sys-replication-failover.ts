/** sys/replication/dr/*: the verdict, the four verbs and their reports. `../failover.ts` has the types of the answers. */
import { declare, type Field } from '../endpoint.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { CLUSTER_ADDR, CONNECT, STATUS } from './sys-replication.ts';
import { DR_OPERATION, UNSEALED } from './sys-states.ts';

const ALSO_SEALED = { ...STATUS, states: ['sealed', ...UNSEALED] } as const;
const PLAN = { summary: 'Show the plan, and change nothing.', ...STATUS } as const;

const VERB = {
  ...DR_OPERATION_TOKEN,
  cluster: {
    type: 'string',
    default: '',
    description: 'Name of the cluster that you mean. Any other cluster refuses.',
  },
  dry_run: { type: 'bool', default: false, description: 'Answer with the plan, and change nothing.' },
} as const satisfies Record<string, Field>;

const TAKE_OVER = {
  ...CLUSTER_ADDR,
  force: { type: 'bool', default: false, description: 'Go past the obstacles that the plan names.' },
} as const satisfies Record<string, Field>;

const JOIN = {
  primary_token: {
    type: 'string',
    pasted: true,
    sensitive: true,
    default: '',
    description: 'Token of the cluster that serves, whose policies grant primary/secondary-token there.',
  },
  token: {
    type: 'string',
    pasted: true,
    sensitive: true,
    default: '',
    description: 'Activation token of the cluster that serves, in place of primary_token.',
  },
  id: {
    type: 'string',
    name: true,
    default: '',
    description: 'Secondary id of this cluster there. By default its last id, or its name.',
  },
  ...CONNECT,
} as const satisfies Record<string, Field>;

const REPEATABLE = 'The answer is a report. The same request continues a run that waits or was interrupted.';

export const sysReplicationDrVerdict = declare({
  backend: 'sys',
  path: 'replication/dr/verdict',
  synopsis: 'Says whether this cluster can take over.',
  description: `One sentence, and the checks behind it: each says go, warn or stop, with reason and remedy. The server tries
its host every minute. The checks of link and data are always current.`,
  fields: {},
  operations: { read: { summary: 'Show the verdict.', ...ALSO_SEALED } },
});

export const sysReplicationDrServing = declare({
  backend: 'sys',
  path: 'replication/dr/serving',
  synopsis: 'Says which cluster of the set serves now.',
  description: `The server asks every cluster that it remembers, also while it is sealed. Each standby tells when it last heard
its primary, and at which address.`,
  fields: {},
  operations: { read: { summary: 'Show who serves.', ...ALSO_SEALED } },
});

export const sysReplicationDrServingCluster = declare({
  backend: 'sys',
  path: 'replication/dr/serving/{cluster_id}',
  synopsis: 'Says whether this very cluster serves.',
  description: `The open page of a dead cluster asks its peers. The answer has only state and epoch, and a page of any origin
may read it if it knows the id. Any other cluster answers 404.`,
  fields: {
    cluster_id: { type: 'string', in: 'path', uuid: true, description: 'Id of the cluster that you mean.' },
  },
  operations: { read: { summary: 'Show the state of this cluster.', ...ALSO_SEALED } },
});

export const sysReplicationDrFailover = declare({
  backend: 'sys',
  path: 'replication/dr/failover',
  synopsis: 'Makes this standby take over from a lost primary.',
  description: `It needs force while the primary is connected or a check says stop. ${REPEATABLE}`,
  fields: { ...VERB, ...TAKE_OVER },
  operations: { read: PLAN, update: { summary: 'Fail over to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrSwitchover = declare({
  backend: 'sys',
  path: 'replication/dr/switchover',
  synopsis: 'Makes this standby and its running primary change places.',
  description: `The primary stops its writes, sends the last records and follows this cluster. ${REPEATABLE}`,
  fields: { ...VERB, ...TAKE_OVER },
  operations: { read: PLAN, update: { summary: 'Switch over to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrFailback = declare({
  backend: 'sys',
  path: 'replication/dr/failback',
  synopsis: 'Makes this former primary serve again.',
  description: `It follows the cluster that serves, catches up, and ends with a switchover. ${REPEATABLE}`,
  fields: { ...VERB, ...TAKE_OVER, ...JOIN },
  operations: { read: PLAN, update: { summary: 'Fail back to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrFollow = declare({
  backend: 'sys',
  path: 'replication/dr/follow',
  synopsis: 'Makes this cluster a standby of the one that serves.',
  description: `For a replaced or demoted primary, and for its other standbys. Writes that only this cluster has are kept as a
stranded set. A replaced primary takes its own tokens, too. ${REPEATABLE}`,
  fields: { ...VERB, ...JOIN },
  operations: { read: PLAN, update: { summary: 'Follow the cluster that serves.', ...DR_OPERATION } },
});

export const sysReplicationDrReports = declare({
  backend: 'sys',
  path: 'replication/dr/reports',
  synopsis: 'Lists the reports of failover, switchover, failback and follow.',
  description:
    'The last 64 runs on this cluster, newest first. The report of a running verb shows its progress.',
  fields: {},
  operations: { read: { summary: 'List the reports.', ...STATUS } },
});

export const sysReplicationDrReport = declare({
  backend: 'sys',
  path: 'replication/dr/reports/{id}',
  synopsis: 'Shows one report.',
  description: 'When this cluster took over, from whom, what is missing, and what to do next.',
  fields: { id: { type: 'string', in: 'path', description: 'Number of the report, or "latest".' } },
  operations: { read: { summary: 'Show a report.', ...STATUS } },
});
