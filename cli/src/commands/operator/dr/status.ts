/** `operator dr status`: the state of this cluster, then the deployment summary, which comes last so that it stays on the screen. */

import { DETACH_COPY } from '@holdfast/api/conditions/shared-advice';
import { walEntries } from '@holdfast/api/counted';
import type { AnyStatus, PromotionStatus, SecondaryLink } from '@holdfast/api/dr-status';
import type { Check } from '@holdfast/api/failover';
import { queriedNodeNeedsShares } from '@holdfast/api/summary/node-problems';
import { summarize } from '@holdfast/api/summary/summarize';
import { checksOf } from '@holdfast/api/survey/survey';
import { utcOf } from '@holdfast/api/time';
import type { SourceStatus } from '@holdfast/api/warm-standby';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn, placeOf } from '../../../client/dr-status.ts';
import { ApiError, decodedErrors, isSealedError, TransportError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { type BaseCall, command } from '../../../command.ts';
import { Failure, RequestError } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { printSecret } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { isList, textOf } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';
import { commandsText } from './allowed-commands.ts';
import { autoFailoverRows } from './auto-failover/print.ts';
import { whoServesHint } from './known-clusters.ts';
import { rejoinSteps } from './rejoin-steps.ts';
import { checksText } from './responses.ts';
import { optionalRow, optionalTimeRow, type Rows } from './rows.ts';
import { safetyRows } from './safety.ts';
import { sourceRows } from './source/print.ts';
import { type Length, summaryText } from './status/print.ts';
import { readDeployment } from './survey.ts';

const FAILED = 'Error reading replication status';
const QUORUM_NOTE = 'A cluster without a quorum gives no status, although some of its nodes are up.';
/** Longer than an election. The request itself has the client's timeout, by default a minute. */
const INTERIM_SUMMARY_MS = 5000;

type StatusCall = BaseCall & { readonly flags: { readonly brief: boolean } };

export const drStatus = command({
  name: 'operator dr status',
  synopsis: 'Shows who serves, what is wrong, and the next step',
  help: `
Usage: {program} operator dr status [options]

  Start here in any incident. Checks the nodes of every site, and shows which
  cluster serves, the worst problem, what is at risk, and the one next step
  with its runbook section. It changes nothing. Ask any node, with the on-call
  token, and ask again after each step:

      $ {program} operator dr status -brief

  Without -brief, tables come first. They have the role of this cluster, its
  replication lag (RPO), and the operations that are allowed now. The summary
  then lists up to five problems, or all with -detailed.

  The exit code is 0 if the node gave its status, whatever the health, and 2
  otherwise. Scripts find the health in data.summary of -format=json.
`,
  flags: flags({ brief: { kind: 'bool', usage: 'Show only the summary, which fits one screen.' } }),
  output: ['format', 'detailed'],
  async run(call) {
    exactly(0, call.args);
    const { terminal, program } = call;
    const client = await call.connect();
    const secret = await readStatus(call, client);
    if (secret?.data === undefined) throw new Failure(2, `${FAILED}: data from server response is empty`);
    const data = drStatusIn(secret);
    const [found, tables] = await Promise.all([
      readDeployment(call, client, data).then(summarize),
      terminal.format === 'table' && !call.flags.brief && tablesText(client, data, program),
    ]);
    if (terminal.format !== 'table')
      return printSecret(terminal, {
        ...secret,
        data: new Map(call.flags.brief ? [] : secret.data).set('summary', found),
      });
    terminal.output([tables, summaryText(found, program, lengthOf(call))].filter(Boolean).join('\n\n'));
    return 0;
  },
});

/** Reads the DR status. If the node is sealed, dead or hanging, the error ends with a summary from the other nodes. */
async function readStatus(call: StatusCall, client: Client): Promise<Secret | undefined> {
  try {
    return await withInterimSummary(call, client, client.read(DR_STATUS));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    // The node is up, and such an error has its own remedy.
    if (error instanceof TransportError && error.tls !== undefined && error.tls !== 'expired')
      throw new Failure(2, `${FAILED}: ${error.message}`);
    const [survey, hint] = await Promise.all([
      readDeployment(call, client, error),
      call.flags.brief ? '' : whoServesHint(call, client, error),
    ]);
    const found = summarize(survey);
    const text = summaryText(found, call.program, lengthOf(call));
    if (call.flags.brief) throw new Failure(2, `${text}\n\n${briefError(client, error)}`);
    const lacksQuorum = found.problems.some(({ kind }) => kind === 'quorum');
    const advice =
      isSealedError(error) && queriedNodeNeedsShares(survey) ? `\n\n${unsealAdvice(call.program)}` : '';
    const note = lacksQuorum && hint !== '' ? `\n\n${QUORUM_NOTE}` : '';
    throw new Failure(2, `${FAILED}: ${error.message.trimEnd()}${advice}${hint}${note}\n\n${text}`);
  }
}

function lengthOf({ flags, terminal }: StatusCall): Length {
  return terminal.detailed ? 'detailed' : flags.brief ? 'brief' : 'normal';
}

function briefError({ addressText }: Client, error: RequestError): string {
  const cause =
    error instanceof ApiError ? (decodedErrors(error.body)?.join('; ') ?? `HTTP ${error.status}`) : undefined;
  return wrap(
    `${addressText} gave no status: ${cause ?? (error instanceof TransportError ? error.reason : error.message)}`,
  );
}

function unsealAdvice(program: string): string {
  return `The replication state is encrypted: unseal this server first with "${program} operator unseal".\nA DR secondary uses the unseal keys of its primary. With an auto seal, "${program} status" shows why it is sealed. You can also check the status on the other cluster.`;
}

/** Awaits `response`. If it is slow, a summary from the other nodes is printed to stderr meanwhile. */
async function withInterimSummary<T>(call: StatusCall, client: Client, response: Promise<T>): Promise<T> {
  const { terminal, program } = call;
  if (terminal.format !== 'table') return await response;
  let isWaiting = true;
  const report = async (): Promise<void> => {
    const found = await readDeployment(call, client, new RequestError('no response yet')).then(summarize);
    const text = summaryText(found, program, lengthOf(call));
    if (isWaiting)
      terminal.warn(`${text}\n\nStill waiting for the status of this node. Press Ctrl-C to stop.\n`);
  };
  const timer = setTimeout(() => void report(), INTERIM_SUMMARY_MS);
  try {
    return await response;
  } finally {
    isWaiting = false;
    clearTimeout(timer);
  }
}

async function tablesText(client: Client, data: AnyStatus, program: string): Promise<string> {
  if (data.source !== undefined) return warmStandbyText(data, data.source);
  const rows = [
    ...clusterRows(data),
    ...(data.mode === 'disabled' ? await remainingStrandedRows(client) : []),
  ];
  const secondaries = data.secondaries ?? [];
  const checks = failingChecks(data);
  return [
    table([['Key', 'Value'], ...rows, ...safetyRows(data), ...autoFailoverRows(data.auto_failover)]),
    secondaries.length > 0 && table([SECONDARY_HEADER, ...secondaries.map(secondaryRow)]),
    checks.length > 0 && table([CHECK_HEADER, ...checks.map(checkRow)]),
    await commandsText(client, data),
    data.fenced &&
      !data.fenced.copy &&
      !rejoinsByItself(data) &&
      rejoinSteps(program, client.settings.transport.tls.names),
  ]
    .filter(Boolean)
    .join('\n\n');
}

/** Rows for stranded sets, which outlive replication. Listing them needs a token with sudo, although the status needs none. */
async function remainingStrandedRows(client: Client): Promise<Rows> {
  try {
    const sets = (await client.read('sys/replication/dr/stranded'))?.data?.get('sets');
    return isList(sets) && sets.length > 0 ? [['Stranded Sets', String(sets.length)]] : [];
  } catch (error) {
    if (error instanceof RequestError) return [];
    throw error;
  }
}

/** A warm standby shares no WAL, epoch or Merkle root with its source, and few operations apply to it. */
function warmStandbyText(data: AnyStatus, source: SourceStatus): string {
  const rows: Rows = [
    ['Key', 'Value'],
    ...optionalRow('Cluster', data.cluster_name),
    ...optionalRow('Verdict', data.verdict?.summary),
    ['Mode', `${data.mode} (warm standby)`],
    ...optionalRow('Build', data.build),
    ...sourceRows(source),
    ...optionalRow('Lag in Seconds', data.lag_seconds),
    ...optionalTimeRow('Last Contact', data.last_contact),
  ];
  const checks = checksText(failingChecks(data));
  const { summary: loss, reason } = data.if_promoted ?? {};
  const outlook = source.snapshot && [
    loss && `If promoted: ${loss}`,
    reason && `A promotion is refused: ${reason}`,
  ];
  return [
    table(rows),
    ...(outlook ?? []).map((text) => text && wrap(text)),
    checks && `Checks that need attention:\n${checks}`,
  ]
    .filter(Boolean)
    .join('\n\n');
}

function clusterRows(data: AnyStatus): Rows {
  const { mode, epoch } = data;
  if (mode === 'disabled') return [['Mode', mode]];
  return [
    ...optionalRow('Cluster', data.cluster_name),
    ...optionalRow('Verdict', data.verdict?.summary),
    ['Mode', mode],
    ...optionalRow('Build', data.build),
    ['State', textOf(data.state)],
    ...servingRows(data),
    ['Replication Set', textOf(data.cluster_id)],
    ...(mode === 'primary' ? primaryRows(data) : secondaryRows(data)),
    ...optionalRow('Epoch', epoch && `${epoch.counter} since WAL ${epoch.from_index}`),
    ['Merkle Root', textOf(data.merkle_root)],
    ...initialCopyRows(data),
    ...strandedRows(data),
    ...fenceRows(data),
    ...optionalRow('Last Error', data.last_error),
  ];
}

function servingRows({ serving, write_lease: lease }: AnyStatus): Rows {
  if (!serving) return [['Serves Now', 'no known cluster']];
  if (lease?.stop_reads && lease.state === 'lapsed')
    return [['Serves Now', 'unknown: this cluster is out of service']];
  if (serving.this_cluster) return [['Serves Now', 'this cluster']];
  const place = placeOf(serving);
  if (serving.silent)
    return [
      ['Serves Now', `unknown: the link to ${place} is down`],
      ...optionalTimeRow('Last Heard', serving.last_heard),
    ];
  return [
    ['Serves Now', place],
    ...optionalTimeRow('Serves Since', serving.since),
    ...optionalTimeRow('Last Heard', serving.last_heard),
  ];
}

function primaryRows(data: AnyStatus): Rows {
  const { protection, last_promotion: promotion } = data;
  // Scripts wait for the title "Stranded Writes", which means that a stranded set can be read.
  const title = keptOnSecondaries(data).length > 0 ? 'Stranded Writes' : 'Lost Writes';
  return [
    ...optionalRow('Protected', protection && `${protection.protected ? 'yes' : 'NO'}: ${protection.reason}`),
    ['Last WAL', String(data.last_dr_wal ?? 0)],
    ['Known Secondaries', (data.known_secondaries ?? []).join(', ')],
    ...optionalRow('Last Promotion', promotion && promotionText(promotion)),
    ...strandedElsewhere(data).map((text) => [title, text] as const),
  ];
}

function promotionText(promotion: PromotionStatus): string {
  return (
    utcOf(promotion.time) + (promotion.source ? `. ${promotion.source.summary}` : `, ${lossText(promotion)}`)
  );
}

/**
 * Describes what a promotion lost. Only the former primary knows the writes that it had not announced, so a count of 0 means
 * little before it rejoins.
 */
function lossText(promotion: PromotionStatus): string {
  const {
    planned,
    stranded_records: stranded,
    stranded_records_kept: kept,
    known_lost_records: lost,
  } = promotion;
  if (planned) return 'no data loss';
  if (stranded === 0) return 'no data loss: the former primary is back and had no unreplicated writes';
  if (!stranded)
    return `data loss unknown until the former primary is back${lost ? `, at least ${walEntries(lost)}` : ''}`;
  return kept === 0
    ? `the former primary is back; its stranded writes (${walEntries(stranded)}) have since been dropped`
    : `the former primary is back and has stranded writes (${walEntries(stranded)})`;
}

/**
 * Returns a line for each secondary that keeps stranded writes, according to the primary's status `data`. If no cluster is known
 * to keep any, it returns the primary's summary of lost writes, if there is one.
 */
export function strandedElsewhere(data: AnyStatus): readonly string[] {
  // A replaced primary no longer learns of them.
  if (data.role === 'fenced') return [];
  const kept = keptOnSecondaries(data);
  return kept.length > 0 || data.stranded_sets || !data.lost_writes ? kept : [data.lost_writes.summary];
}

function keptOnSecondaries({ secondaries = [] }: AnyStatus): readonly string[] {
  return secondaries.flatMap(({ stranded_records: records, node_id, api_address }) =>
    records
      ? `${walEntries(records)} kept on ${node_id}${api_address && ` at ${api_address}`}: run "operator dr put-back" here`
      : [],
  );
}

function secondaryRows(data: AnyStatus): Rows {
  const { merkle_sync_progress: progress, unapplied_records: unapplied, role } = data;
  const follow = 'connect it to the primary with "operator dr follow", or promote it if there is no primary';
  return [
    ['Secondary ID', textOf(data.secondary_id)],
    ['Connection', textOf(data.connection_state)],
    ['Primary', textOf(data.primary_cluster_addr)],
    // Among several DR secondaries, the one with the highest number has the most data.
    ...optionalRow('Last WAL', data.last_wal),
    ['Last Remote WAL', String(data.last_remote_wal ?? 0)],
    ...optionalRow(
      'Last Durable WAL',
      unapplied ? `${data.last_durable_wal} (${unapplied} not yet applied)` : null,
    ),
    ...lagRows(data),
    ...optionalTimeRow('Last Contact', data.last_contact),
    ...optionalRow('Synchronized Keys', progress && `${progress.sync_progress}/${progress.sync_total_keys}`),
    ...optionalRow(
      'Copied Bytes',
      data.sync_total_bytes && `${data.sync_bytes ?? 0}/${data.sync_total_bytes}`,
    ),
    ...optionalRow('If Promoted', data.if_promoted?.summary),
    ['Checks', checksCount(data)],
    ...optionalRow('What To Do', role === 'idle' || role === 'replaced' ? follow : null),
  ];
}

/** The initial sync of this cluster, and of each of its secondaries. */
function initialCopyRows({ initial_copy: own, secondaries = [] }: AnyStatus): Rows {
  const checked = own?.total_keys ? ` (${own.verified_keys}/${own.total_keys} keys checked)` : '';
  const states = [
    ...(own ? [own.state + checked] : []),
    ...secondaries.flatMap((row) => (row.initial_copy ? [`${row.node_id}: ${row.initial_copy.state}`] : [])),
  ];
  return states.map((state) => ['Initial Copy', state]);
}

function lagRows({
  lag_unknown_since: since,
  lag_records: records,
  lag_seconds: seconds = null,
}: AnyStatus): Rows {
  return [
    ...optionalRow('Lag in Records', since ? unknownSince(since) : records),
    ...optionalRow('Lag in Seconds', since && seconds !== null ? `up to ${seconds}` : seconds),
  ];
}

function unknownSince(time: string): string {
  return `unknown since ${utcOf(time, Date.now())}`;
}

function strandedRows({ stranded_sets: sets, role }: AnyStatus): Rows {
  const where = role === 'primary' ? 'here' : 'on the primary';
  return optionalRow(
    'Stranded Sets',
    sets && `${sets}, with lost writes: run "operator dr put-back" ${where}`,
  );
}

function rejoinsByItself({ auto_failover }: AnyStatus): boolean {
  return (auto_failover?.rejoin?.state ?? 'stopped') !== 'stopped';
}

function fenceRows(data: AnyStatus): Rows {
  if (!data.fenced) return [];
  const { copy, reason, epoch } = data.fenced;
  const rejoin = rejoinsByItself(data)
    ? 'wait: it rejoins the new primary by itself'
    : 'demote it, then rejoin it to the new primary with the commands below';
  return [
    ['Fenced', epoch && !copy ? `${reason} (epoch ${epoch.counter})` : reason],
    ['What To Do', copy ? DETACH_COPY : rejoin],
  ];
}

const SECONDARY_HEADER = ['Secondary', 'Connection', 'Address', 'Lag in Records', 'Last Heartbeat'];

function secondaryRow(row: SecondaryLink): readonly string[] {
  const { lag_records: lag, lag_unknown_since: since } = row;
  const unconfirmed = lag ? `; ${walEntries(lag)} unconfirmed` : '';
  const shownLag = since ? unknownSince(since) + unconfirmed : String(lag ?? '');
  return [row.node_id, row.connection_status, row.api_address, shownLag, utcOf(row.last_heartbeat ?? '')].map(
    textOf,
  );
}

function checksCount(data: AnyStatus): string {
  const [all, failing] = [checksOf({ status: data }).length, failingChecks(data).length];
  return failing === 0 ? `all ${all} passed` : `${failing} of ${all} need attention, see below`;
}

const CHECK_HEADER = ['Check', 'Of', 'State', 'Result'];

function checkRow({ name, subject, state, reason, remedy }: Check): readonly string[] {
  return [name, subject || '-', state, `${reason} ${remedy}`];
}

/** The checks that warn or fail. */
export function failingChecks(status: AnyStatus): readonly Check[] {
  return checksOf({ status }).filter((check) => check.state !== 'go');
}
