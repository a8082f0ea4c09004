/**
 * `operator dr promote`: a failover in one command. It collects the key shares, generates the DR operation token, promotes, and
 * waits until this cluster is the primary. The token is never shown, so nothing has to be copied or decoded during a disaster.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyStatus } from '@holdfast/api/dr-status';
import { CHECKS_THAT_REFUSE_PROMOTE, type Plan } from '@holdfast/api/failover';
import { OVERRIDES } from '@holdfast/api/overrides';
import { splitBrainText } from '@holdfast/api/who-serves';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn, isStatusClosed } from '../../../client/dr-status.ts';
import { type BaseCall, command } from '../../../command.ts';
import { Failure, orFail, RequestError } from '../../../failure.ts';
import { confirm, isAtTerminal } from '../../../input/confirmation.ts';
import { askForAnswer } from '../../../input/hidden.ts';
import { printWarnings } from '../../../output/print.ts';
import { textOf } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';
import { PROMOTION } from '../../replacements.ts';
import { writersSeenFromHere } from './known-clusters.ts';
import { checksText, requestDr, toPlain } from './responses.ts';
import { RoleChangeToken } from './role-change-token.ts';
import { failingChecks } from './status.ts';
import { NEEDS_WITHOUT_WITNESS, WITHOUT_WITNESS_FLAG } from './without-witness.ts';

const SECONDARY = 'sys/replication/dr/secondary';

/** Checks that are not repeated: the lines about data loss cover them, and it is too late for a drill. */
const ALREADY_REPORTED: readonly string[] = ['link', 'epoch', 'lag', 'drill'];

/** How long to wait for the new primary. The role change takes seconds, and this allows far more. */
const WAIT_MS = 250;
const WAITS_MAX = 240;

export const drPromote = command({
  name: 'operator dr promote',
  synopsis: 'Promotes this DR secondary to primary',
  help: `
Usage: {program} operator dr promote [options]

  This is the low-level step of a failover. In an incident, prefer
  "{program} operator dr failover", which shows a plan and checks more.

  Promotes this DR secondary to primary of its replication set. Prompts for a
  quorum of the primary's key shares, generates a DR operation token from them
  and promotes with it. Shares can also be piped, one per line.

      $ {program} operator dr promote

  With an existing token, read from stdin:

      $ {program} operator dr promote -yes -dr-token=- < token.txt

  If your own token is a batch token that allows a failover, the command uses
  it after you type the name of the cluster. A script confirms with -yes.

  To avoid split brain, make sure that the former primary is down or isolated
  from its clients. It stops accepting writes only once it can reach the new
  primary and learns of the promotion.

  If the primary is still running, use "switchover" to avoid data loss. If
  another cluster is active, the command names it and asks for confirmation;
  in a script it only warns. It also shows failed host checks.
`,
  flags: {
    'dr-token': {
      kind: 'string',
      usage: 'DR operation token or batch token to use; "-" reads it from stdin.',
    },
    force: {
      kind: 'bool',
      usage: OVERRIDES.promote,
    },
    'primary-cluster-addr': { kind: 'string', usage: 'Cluster address that secondaries connect to.' },
    ...WITHOUT_WITNESS_FLAG,
    yes: { kind: 'bool', usage: 'Skip the confirmation prompts. Warnings are still shown.' },
  },
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const flag = call.flags['dr-token'];
    const token = new RoleChangeToken(call, client, 'failover', async () =>
      flag === '-' ? (await call.host.stdin.readAll()).trim() : flag,
    );
    try {
      const status = await orFail('Error reading replication status', token.read(readStatus));
      printReadiness(call, status);
      refuseUnlessAllowed(status, call.flags.force);
      if (!call.flags['without-witness']) await refuseWithoutWitness(token.reader, status);
      if (status.if_promoted) call.terminal.warn(wrap(status.if_promoted.summary));
      printFailedChecks(call, status);
      const danger = primaryRuns(status)
        ? warningOf(status, call.program)
        : await splitBrainWarning(token.reader, status);
      const isConfirmed = danger !== '' && (await warnOfPrimary(call, danger, call.flags.yes));
      // Entering key shares shows intent, and RoleChangeToken asks for confirmation before it uses the caller's own token.
      if (!isConfirmed && flag !== '' && isAtTerminal(call))
        await confirm(call, client.with({ token: await token.prepared() }), PROMOTION);
      const address = call.flags['primary-cluster-addr'];
      const body = {
        dr_operation_token: await token.get({ isConfirmed }),
        force: call.flags.force,
        ...(call.flags['without-witness'] && { without_witness: true }),
        ...(address === '' ? {} : { primary_cluster_addr: address }),
      };
      const answer = await orFail('Error promoting', client.write(`${SECONDARY}/promote`, body));
      if (answer !== undefined) printWarnings(call.terminal, answer);
    } catch (error) {
      await token.discard();
      throw error;
    }
    const promoted = await waitForPrimary(token.reader);
    const epoch = promoted.epoch?.counter ?? 'n/a';
    call.terminal.output(`Success! This cluster is the primary, in epoch ${epoch}.`);
  },
});

async function readStatus(client: Client): Promise<AnyStatus> {
  return drStatusIn(await client.read(DR_STATUS));
}

/**
 * Reads the role from the DR status, or else from sys/health. The promotion deletes the operation token, so a hardened listener
 * may refuse the status.
 */
async function readRole(client: Client): Promise<AnyStatus> {
  try {
    return await readStatus(client);
  } catch (error) {
    if (!isStatusClosed(error)) throw error;
    const health = await client.json('GET', 'sys/health');
    return toPlain({ mode: health.get('replication_dr_mode'), epoch: health.get('replication_dr_epoch') });
  }
}

/** Throws Failure 2 if the server would refuse, before anybody enters a key share. */
function refuseUnlessAllowed(status: AnyStatus, force: boolean): void {
  // A cluster without replication names no commands.
  if (status.mode === 'disabled') throw new Failure(2, 'Error promoting: Not a DR secondary.');
  const promote = status.commands?.find((one) => one.command === 'promote');
  const outlook = status.if_promoted;
  if (promote === undefined || promote.allowed === true) {
    if (outlook?.possible !== 'force' || force) return;
    throw new Failure(2, wrap(`Error promoting: ${textOf(outlook.reason)}`));
  }
  if (force && promote.forcible) return;
  throw new Failure(2, wrap(`Error promoting: ${textOf(promote.reason)}`));
}

/** Throws Failure 2 if the promotion needs the witness and cannot reach it. */
async function refuseWithoutWitness(client: Client, { auto_failover }: AnyStatus): Promise<void> {
  if (auto_failover === undefined || auto_failover.witness?.state === 'reachable') return;
  const { needs } = await orFail('Error promoting', requestDr<Plan>(client.forPreflight(), 'failover'));
  if (needs.includes('without_witness'))
    throw new Failure(2, wrap(`Error promoting: ${NEEDS_WITHOUT_WITNESS}`));
}

/** Prints the readiness, and which of its checks only force overrides. Vault reports none. */
function printReadiness(call: BaseCall, status: AnyStatus): void {
  const { verdict } = status;
  if (verdict === undefined || status.mode !== 'secondary') return;
  const skipped = verdict.checks.filter(
    ({ name, state }) => state === 'stop' && CHECKS_THAT_REFUSE_PROMOTE.includes(name),
  );
  call.terminal.warn(wrap(verdict.summary));
  if (skipped.length > 0) call.terminal.warn(`\n-force skips these checks:\n${checksText(skipped)}\n`);
}

/** Prints the host checks that failed, which name what the server will lack as the primary. */
function printFailedChecks(call: BaseCall, status: AnyStatus): void {
  for (const { name, subject, reason, remedy } of failingChecks(status))
    if (!ALREADY_REPORTED.includes(name))
      call.terminal.warn(`\n${wrap(`WARNING! ${name}${subject && ` ${subject}`}: ${reason} ${remedy}`)}`);
}

/**
 * Whether another cluster may still acknowledge writes: the Vault or OpenBao source of a warm standby, a connected primary
 * (unless it was demoted and has closed its WAL to further writes), or the primary that replaced this cluster.
 */
function primaryRuns(status: AnyStatus): boolean {
  if (status.source !== undefined) return status.source.serves === true;
  const connected = status.connection_state === 'ready' && status.primary_sealed !== true;
  return connected || status.role === 'replaced';
}

/** Returns the warning about a split brain, and how to avoid one. */
function warningOf(status: AnyStatus, program: string): string {
  if (status.source !== undefined)
    return wrap(
      `WARNING! The source still serves, and this cluster cannot fence it: both would accept writes (split brain). For a planned cut-over, run "${program} operator dr switchover".`,
    );
  const label = textOf(status.if_promoted?.stops);
  const primary = ['The primary', label || textOf(status.primary_cluster_addr)].join(' ').trim();
  const [danger, advice] =
    status.role === 'replaced'
      ? [
          `${primary} is the active primary. It stops once it learns of the promotion, and all of its writes will be missing here.`,
          wrap(
            `To avoid data loss, run "${program} operator dr follow" here, and then "${program} operator dr switchover".`,
          ),
        ]
      : [
          `${primary} is still running and connected. Writes that it acknowledges but has not replicated yet will be missing here.`,
          `To swap the roles without data loss, run this here instead:\n\n    ${program} operator dr switchover`,
        ];
  return `${wrap(`WARNING! ${danger}`)}\n\n${advice}`;
}

/** Warns of a serving cluster to which this one has no link; '' when there is none. */
async function splitBrainWarning(client: Client, status: AnyStatus): Promise<string> {
  const writers = await writersSeenFromHere(client, status);
  return writers.map((writer) => wrap(`WARNING! ${splitBrainText(writer)}`)).join('\n');
}

/** Returns whether the user was prompted. Throws Failure 1 if they decline. */
async function warnOfPrimary(call: BaseCall, warning: string, agreed: boolean): Promise<boolean> {
  call.terminal.warn(`\n${warning}\n`);
  if (agreed || call.nonInteractive || !call.host.stdin.isTerminal) return false;
  const answer = await askForAnswer(call.host, 'Promote anyway? Type "yes" to continue: ');
  if (answer.toLowerCase() !== 'yes') throw new Failure(1, 'Not promoted; nothing was changed.');
  return true;
}

/** The server is briefly unavailable while it changes its role. Throws Failure 2 if it does not become primary. */
async function waitForPrimary(client: Client): Promise<AnyStatus> {
  for (let waits = 0; waits < WAITS_MAX; waits += 1) {
    try {
      const data = await readRole(client);
      if (data.mode === 'primary') return data;
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
    }
    await sleep(WAIT_MS);
  }
  throw new Failure(
    2,
    wrap(
      'The promotion was accepted, but this cluster has not become the primary within a minute. Check "operator dr status" and the server log.',
    ),
  );
}
