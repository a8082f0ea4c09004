/** sys/replication/dr/*: readiness, the four workflows and their reports. `../failover.ts` has the types of the responses. */
import { declareSys, type Field } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { CLUSTER_ADDR, CONNECT, WITHOUT_WITNESS } from './sys-replication.ts';
import { ALSO_SEALED, STATUS } from './sys-replication-status.ts';
import { DR_OPERATION } from './sys-states.ts';

const PLAN = { summary: 'Show the plan without changing anything.', ...STATUS } as const;

const WORKFLOW = {
  ...DR_OPERATION_TOKEN,
  cluster: {
    type: 'string',
    default: '',
    description: 'Name of the intended cluster. Any other cluster rejects the request.',
  },
  dry_run: { type: 'bool', default: false, description: 'Return the plan without changing anything.' },
} as const satisfies Record<string, Field>;

const TAKE_OVER = {
  ...CLUSTER_ADDR,
  force: { type: 'bool', default: false, description: OVERRIDES.switchover },
} as const satisfies Record<string, Field>;

const JOIN = {
  primary_token: {
    type: 'string',
    pasted: true,
    sensitive: true,
    default: '',
    description:
      'Token of the current primary, with access to primary/secondary-token or primary/rejoin-token.',
  },
  token: {
    type: 'string',
    pasted: true,
    sensitive: true,
    default: '',
    description: 'Activation token from the current primary, instead of primary_token.',
  },
  id: {
    type: 'string',
    name: true,
    default: '',
    description: 'Secondary ID to register on the primary. Defaults to the last ID, or the cluster name.',
  },
  ...CONNECT,
} as const satisfies Record<string, Field>;

const REPEATABLE = 'Returns a report. Repeat the request to resume a waiting or interrupted run.';

export const sysReplicationDrReadiness = declareSys({
  path: 'replication/dr/readiness',
  synopsis: 'Reports whether this cluster is ready for a failover.',
  description: `Returns "can_take_over" (null on a primary), a "summary", the recovery point "complete_until", the lag
"records_behind" (null while the primary is unreachable), and "checks". Each check has a "name", a "state" ("go" for pass, "warn",
"stop" for fail), a "reason" and a "remedy". The top-level "state" is the worst of them. Host checks run every minute. Connection and data checks are always current.`,
  operations: { read: { summary: 'Show failover readiness.', ...ALSO_SEALED } },
});

export const sysReplicationDrVerdict = declareSys({
  ...sysReplicationDrReadiness,
  path: 'replication/dr/verdict',
  description: 'Alias of sys/replication/dr/readiness.',
});

export const sysReplicationDrServingCluster = declareSys({
  path: 'replication/dr/serving/{cluster_id}',
  synopsis: 'Reports whether this cluster is serving clients.',
  description: `The Web UI calls this on the peers when its own cluster is down. The response has only state, epoch and
set_id, the ID of the replication set. Any origin that knows the cluster ID may read it. Any other cluster returns 404.`,
  fields: {
    cluster_id: { type: 'string', in: 'path', uuid: true, description: 'ID of the intended cluster.' },
  },
  operations: { read: { summary: 'Show the state of this cluster.', ...ALSO_SEALED } },
});

export const sysReplicationDrFailover = declareSys({
  path: 'replication/dr/failover',
  synopsis: 'Fails over to this DR secondary after the loss of its primary.',
  description: `Requires force while the primary is connected or a readiness check fails. ${REPEATABLE}`,
  fields: {
    ...WORKFLOW,
    ...TAKE_OVER,
    force: { ...TAKE_OVER.force, description: OVERRIDES.failover },
    ...WITHOUT_WITNESS,
  },
  operations: { read: PLAN, update: { summary: 'Fail over to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrSwitchover = declareSys({
  path: 'replication/dr/switchover',
  synopsis: 'Swaps the roles of this DR secondary and its running primary.',
  description: `The primary stops writes, sends its last WAL entries and follows this cluster. ${REPEATABLE}`,
  fields: { ...WORKFLOW, ...TAKE_OVER },
  operations: { read: PLAN, update: { summary: 'Switch over to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrFailback = declareSys({
  path: 'replication/dr/failback',
  synopsis: 'Returns the primary role to this former primary.',
  description: `Rejoins the current primary, catches up, then runs a switchover. ${REPEATABLE}`,
  fields: { ...WORKFLOW, ...TAKE_OVER, ...JOIN },
  operations: { read: PLAN, update: { summary: 'Fail back to this cluster.', ...DR_OPERATION } },
});

export const sysReplicationDrFollow = declareSys({
  path: 'replication/dr/follow',
  synopsis: 'Rejoins this cluster as a DR secondary of the current primary.',
  description: `Run this on a fenced or demoted primary, and on its other DR secondaries. Unreplicated writes are kept as a
stranded set. A fenced primary also accepts its own tokens. ${REPEATABLE}`,
  fields: { ...WORKFLOW, ...JOIN },
  operations: { read: PLAN, update: { summary: 'Rejoin as a DR secondary.', ...DR_OPERATION } },
});

export const sysReplicationDrReports = declareSys({
  path: 'replication/dr/reports',
  synopsis: 'Lists the reports of role changes, restores, rebuilds and drills.',
  description: `Returns every report of the replication set in "all", newest first, each with its "report_id". "reports" has the last 64 role
changes of this cluster in full. The report of a running operation shows its progress.`,
  operations: { read: { summary: 'List the reports.', ...STATUS } },
});

export const sysReplicationDrReport = declareSys({
  path: 'replication/dr/reports/{id}',
  synopsis: 'Shows one report.',
  description: `Returns the "state" ("running", "waiting", "interrupted", "abandoned" or "done"), a "summary", any "error", the times
"started" and "finished", the "steps", and the write downtime "gap_ms". "missing" describes the writes that this cluster lacks,
"next" lists what to do, and "text" is the whole report as plain text. A report of another cluster, a restore or a drill has
only the fields of the list, and "text". With a token, "record", "signature" and "public_key" are the signed form.`,
  fields: {
    id: {
      type: 'string',
      in: 'path',
      description:
        'ID of the report, or the number of a role change of this cluster, or "latest" for its last one.',
    },
  },
  operations: { read: { summary: 'Show a report.', ...STATUS } },
});
