/**
 * The common driver of the four DR workflows: failover, switchover, failback and follow. It shows the server's plan, gets
 * confirmation and tokens, and repeats the request until it completes. A plan's `possible` is `yes`, `no`, `force` (only with
 * -force, because of its `obstacles`) or `done` (already complete). The server holds the logic and saves the progress, so the
 * command can be interrupted at any time.
 */
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { ObservedCluster, Plan, Report, WhoServes, Workflow } from '@holdfast/api/failover';
import { OVERRIDES } from '@holdfast/api/overrides';
import { bestFailoverTarget, clusterWithAddress, splitBrainText } from '@holdfast/api/who-serves';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import type { BaseCall, ExitCode } from '../../../command.ts';
import { Failure, hinting, orFail } from '../../../failure.ts';
import { type FlagValues, flags } from '../../../flags/flag.ts';
import { isAtTerminal } from '../../../input/confirmation.ts';
import { printData } from '../../../output/print.ts';
import type { Struct } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';
import { checkName, confirmByName } from './cluster-name.ts';
import {
  findWhoServes,
  orFailWithServingCluster,
  servingText,
  writersSeenFromHere,
} from './known-clusters.ts';
import { afterHooks, printReport } from './report.ts';
import { checksText, hangingIndent, requestDr } from './responses.ts';
import { RoleChangeToken } from './role-change-token.ts';
import { drTokenOf, isBatchToken, secretOf } from './secret-flag.ts';
import { tokenHint } from './token-hint.ts';
import { NEEDS_WITHOUT_WITNESS, type WITHOUT_WITNESS_FLAG } from './without-witness.ts';

export const WORKFLOW_FLAGS = flags({
  cluster: {
    kind: 'string',
    usage: 'Expected name of the target cluster. The command fails on any other cluster.',
  },
  'dr-token': {
    kind: 'string',
    usage:
      'DR operation token or batch token; "-" reads a line from stdin. Without it the command uses your token if that is a batch token that allows it, or prompts for key shares.',
  },
  'dry-run': {
    kind: 'bool',
    usage: 'Show the plan and change nothing. The exit code is 2 if the operation would be refused.',
  },
  'key-link': {
    kind: 'bool',
    usage: 'Print a link where the key holders enter their shares, and wait for them.',
  },
  yes: { kind: 'bool', usage: 'Skip the confirmation prompt for the cluster name.' },
});

export const TAKE_OVER_FLAGS = flags({
  force: { kind: 'bool', usage: OVERRIDES.switchover },
  'primary-cluster-addr': { kind: 'string', usage: 'Cluster address that secondaries connect to.' },
});

export const JOIN_FLAGS = flags({
  'activation-token': {
    kind: 'string',
    usage:
      'Activation token from the current primary, instead of -primary-token; "-" reads a line from stdin.',
  },
  id: { kind: 'string', usage: 'Secondary ID of this cluster. The default is its previous ID, or its name.' },
  'primary-ca-file': {
    kind: 'string',
    usage: "With -activation-token: path on the server of the CA certificate for the primary's API.",
  },
  'primary-token': {
    kind: 'string',
    usage:
      'Token that can generate secondary tokens on the current primary; "-" reads a line from stdin. The default is your token.',
  },
});

/** Matches a denial by this cluster. An error from the current primary names "primary_token", and concerns that token. */
const OWN_DENIAL = /^(?!.*primary_token).*permission denied/s;

type WorkflowCall = BaseCall & {
  readonly flags: FlagValues<typeof WORKFLOW_FLAGS> &
    Partial<FlagValues<typeof TAKE_OVER_FLAGS & typeof JOIN_FLAGS & typeof WITHOUT_WITNESS_FLAG>>;
};

export async function runWorkflow(workflow: Workflow, call: WorkflowCall): Promise<ExitCode> {
  exactly(0, call.args);
  const client = await call.connect();
  const token = new RoleChangeToken(call, client, workflow, () => drTokenOf(call));
  try {
    return await planAndRun(workflow, call, client, token);
  } finally {
    await token.discard();
  }
}

async function planAndRun(
  workflow: Workflow,
  call: WorkflowCall,
  client: Client,
  token: RoleChangeToken,
): Promise<ExitCode> {
  const planning = token.read(async (reader) => {
    const writers = workflow === 'failover' ? otherPrimaries(reader) : [];
    return withWriters(await requestDr<Plan>(reader, workflow), await writers);
  });
  const plan = await orFailWithServingCluster(call, token.reader, `Error planning the ${workflow}`, planning);
  const quiet = token.reader;
  checkName(plan, call.flags.cluster || plan.cluster.cluster_id);
  const refused =
    plan.possible === 'no' || (plan.possible === 'force' && !call.flags.force) || lacksOverride(call, plan);
  if (call.flags['dry-run']) {
    if (call.terminal.format === 'table') {
      const lacksPrimary = !refused && (await findsNoPrimary(call, quiet, plan));
      call.terminal.output(
        `${await planText(call, quiet, plan)}\n\n${dryRunText(plan, refused, lacksPrimary)}`,
      );
    } else printData(call.terminal, plan);
    return refused ? 2 : 0;
  }
  call.terminal.warn(`${await planText(call, quiet, plan)}\n`);
  if (refused) throw new Failure(2, `The ${workflow} was not started, and nothing has changed.`);
  if (plan.possible === 'done')
    return printReport(
      call,
      await orFail('Error reading the report', requestDr<Report>(quiet, 'reports/latest')),
    );
  if (isInteractive(call)) await confirmByName(call, plan);
  return printReport(call, await afterHooks(call, quiet, await execute(call, client, plan, token)));
}

/** Returns the other clusters that accept writes. Empty if the server returns no status; the plan then reports why. */
function otherPrimaries(client: Client): Promise<readonly ObservedCluster[]> {
  return requestDr<AnyStatus>(client, 'status').then(
    (status) => writersSeenFromHere(client, status),
    () => [],
  );
}

/** Adds the active primaries that only this machine can reach. */
function withWriters(plan: Plan, writers: readonly ObservedCluster[]): Plan {
  if (plan.possible === 'no' || plan.possible === 'done') return plan;
  const more = writers
    .filter((writer) => !plan.serving_obstacles?.includes(writer.cluster_id))
    .map(splitBrainText);
  return more.length === 0 ? plan : { ...plan, possible: 'force', obstacles: [...more, ...plan.obstacles] };
}

function lacksOverride({ flags }: WorkflowCall, { needs, possible }: Plan): boolean {
  return possible !== 'done' && needs.includes('without_witness') && flags['without-witness'] === false;
}

function isInteractive(call: WorkflowCall): boolean {
  return !call.flags.yes && call.flags.cluster === '' && isAtTerminal(call);
}

async function planText(call: WorkflowCall, client: Client, plan: Plan): Promise<string> {
  if (plan.possible === 'no' || plan.possible === 'done') return wrap(plan.summary);
  const { verdict, steps, obstacles } = plan;
  // Querying a dead host takes seconds, so only interactive and dry runs do it.
  const waits = call.flags['dry-run'] || isInteractive(call) || call.flags['dr-token'] === '';
  const who =
    plan.verb === 'failover' && waits ? await findWhoServes(call, client).catch(() => undefined) : undefined;
  const joins = plan.verb === 'follow' || plan.needs.includes('primary_token');
  const parts = [
    who === undefined ? '' : servingText(who),
    joins
      ? ''
      : `Readiness: ${verdict.summary}\n${checksText(verdict.checks.filter(({ state }) => state !== 'go'))}`.trim(),
    [
      `Plan: ${plan.summary}${plan.resumes === null ? '' : ` Resuming run ${plan.resumes}.`}`,
      ...steps.map(({ text, state }, at) =>
        hangingIndent(`  ${at + 1}. `, state === 'done' ? `${text} (done)` : text),
      ),
    ].join('\n'),
    hangingIndent('Loss: ', plan.loss),
    obstacles.length === 0
      ? ''
      : ['Blockers that require -force:', ...obstacles.map((text) => hangingIndent('  - ', text))].join('\n'),
    lacksOverride(call, plan) ? hangingIndent('Blocker: ', NEEDS_WITHOUT_WITNESS) : '',
    who === undefined ? '' : warningsText(who, plan),
  ];
  return parts.filter((part) => part !== '').join('\n\n');
}

/**
 * Reports whether a rejoin finds no primary. That is not a blocker, because the cluster port or an activation token may still
 * lead to a primary.
 */
async function findsNoPrimary(call: WorkflowCall, client: Client, { needs }: Plan): Promise<boolean> {
  if (!needs.includes('primary_token')) return false;
  const who = await findWhoServes(call, client).catch(() => undefined);
  return who?.clusters.every(({ state }) => state !== 'serving' && state !== 'out-of-service') === true;
}

/**
 * Returns the last line of a dry run, which says whether the operation would start. A cluster can be ready to take over while the
 * plan has blockers.
 */
function dryRunText({ verb, possible }: Plan, refused: boolean, lacksPrimary: boolean): string {
  const outcome = {
    yes: refused ? 'would be refused, because of the blocker above' : 'would start',
    force: refused ? 'would be refused, because of the blockers above' : 'would start, because of -force',
    no: 'would be refused',
    done: 'is already complete',
  }[possible];
  const unreached =
    'would stop at step 1 unless it reaches the current primary, and no primary responds at a known API address';
  return wrap(`This was a dry run. Nothing was changed. The ${verb} ${lacksPrimary ? unreached : outcome}.`);
}

/**
 * Warns of other clusters that serve or have newer data. Printed last, because the table with the same information has scrolled
 * away by then.
 */
function warningsText({ clusters }: WhoServes, plan: Plan): string {
  const own = clusters.filter(({ this_cluster }) => this_cluster);
  return clusters
    .filter(({ this_cluster }) => !this_cluster)
    .flatMap((other) => {
      if (plan.serving_obstacles?.includes(other.cluster_id)) return [];
      if (other.serves) return `${clusterWithAddress(other)} is running and serving clients.`;
      if (other.state === 'standby' && other.last_index === null)
        return `It is unknown whether ${clusterWithAddress(other)} has newer data than this cluster. Read its status.`;
      const isAhead = other.state === 'standby' && bestFailoverTarget([...own, other]) === other;
      return isAhead
        ? `${clusterWithAddress(other)} has newer data than this cluster. Fail over there to lose less data.`
        : [];
    })
    .map((text) => hangingIndent('Warning: ', text))
    .join('\n');
}

async function execute(
  call: WorkflowCall,
  client: Client,
  plan: Plan,
  token: RoleChangeToken,
): Promise<Report> {
  const given = await token.prepared();
  // A batch token is valid on the current primary too.
  const batch = isBatchToken(given) ? given : '';
  const fields = await fieldsOf(call, client.settings.token || batch, plan);
  if (given === '' && plan.verb === 'follow' && (await isFenced(client)))
    call.terminal.warn(
      'Instead of key shares, this fenced primary also accepts one of its regular tokens in -dr-token.',
    );
  const body = { ...fields, dr_operation_token: await token.get({ isConfirmed: isInteractive(call) }) };
  try {
    return await untilDone(call, client, plan, body);
  } catch (error) {
    // The caller's own token goes first, because a batch token may allow only the local steps. But it may be an expired login.
    const hasOther =
      batch !== '' && call.flags['primary-token'] === '' && (fields['primary_token'] ?? batch) !== batch;
    if (!hasOther || !(error instanceof Failure) || !error.message.includes('primary_token')) throw error;
    call.terminal.warn('The current primary has refused your token. Trying the one in -dr-token.');
    return untilDone(call, client, plan, { ...body, primary_token: batch });
  }
}

async function untilDone(call: WorkflowCall, client: Client, plan: Plan, body: Struct): Promise<Report> {
  for (;;) {
    const report = await orFail(
      `Error in the ${plan.verb}`,
      requestDr<Report>(client, plan.verb, body),
    ).catch(hinting(OWN_DENIAL, tokenHint(call.program)));
    if (report.state !== 'waiting') return report;
    call.terminal.warn(report.summary);
  }
}

function isFenced(client: Client): Promise<boolean> {
  return requestDr<{ role?: string }>(client.forPreflight(), 'status').then(
    ({ role }) => role === 'fenced',
    () => false,
  );
}

async function fieldsOf(call: WorkflowCall, callerToken: string, plan: Plan): Promise<Struct> {
  const { flags } = call;
  // The id keeps a load balancer from routing the request to another cluster than the plan.
  const fields = {
    cluster: plan.cluster.cluster_id,
    force: flags.force,
    ...(flags['without-witness'] && { without_witness: true }),
    primary_cluster_addr: flags['primary-cluster-addr'],
  };
  if (flags['primary-token'] === undefined) return fields;
  const token = await secretOf(call, flags['activation-token'] ?? '', 'Activation token');
  if (token !== '') return { ...fields, token, ca_file: flags['primary-ca-file'] };
  const own = (await secretOf(call, flags['primary-token'], 'Token of the primary')) || callerToken;
  if (own === '' && plan.needs.includes('primary_token'))
    throw new Failure(
      1,
      'The current primary must authorize this cluster, which has no link to it. Log in there, or use -primary-token.',
    );
  return { ...fields, id: flags.id, primary_token: own };
}
