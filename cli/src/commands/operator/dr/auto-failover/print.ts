/**
 * Formats the state of automatic failover: in full for the `auto-failover` commands, and as a few table rows for `status` and
 * `topology`.
 */
import type { AutoFailoverStatus, WitnessStatus } from '@holdfast/api/auto-failover';
import { utcOf } from '@holdfast/api/time';
import type { Secret } from '../../../../client/secret.ts';
import type { BaseCall, ExitCode } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { durationText } from '../../../../flags/duration.ts';
import { printSecret, printSecretField, printWarnings } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { hangingIndent, toPlain } from '../responses.ts';
import { awaitWithProgress, optionalRow, type Rows } from '../rows.ts';

export const AUTO_FAILOVER = 'sys/replication/dr/auto-failover';

export async function printAutoFailover(
  call: BaseCall,
  failure: string,
  response: Promise<Secret | undefined>,
): Promise<ExitCode> {
  const { terminal, field } = call;
  const secret = await awaitWithProgress(call, failure, response);
  if (secret?.data === undefined) throw new Failure(2, `${failure}: this server does not support it`);
  if (field !== '') return printSecretField(terminal, secret, field);
  if (terminal.format !== 'table') return printSecret(terminal, secret);
  printWarnings(terminal, secret);
  const status = toPlain<AutoFailoverStatus>(secret.data);
  terminal.output(table([['Key', 'Value'], ...settingRows(status), ...factRows(status)]));
  const observed = status.observations.map(({ time, summary }) =>
    hangingIndent(`  ${utcOf(time)}  `, summary),
  );
  if (observed.length > 0) terminal.output(['\nObservations, newest first:', ...observed].join('\n'));
  return 0;
}

/** The status rows for automatic failover; none on a cluster that does not use it. */
export function autoFailoverRows(status: AutoFailoverStatus | undefined): Rows {
  if (status === undefined) return [];
  const { mode, armed, reason, secondary, delay } = status;
  const state = armed ? `armed: ${secondary} takes over after ${seconds(delay)}` : `not armed: ${reason}`;
  return [['Automatic Failover', mode === 'off' ? mode : state], ...factRows(status)];
}

function settingRows(status: AutoFailoverStatus): Rows {
  return [
    ['Mode', status.mode],
    ['Armed', String(status.armed)],
    ...optionalRow('Reason', status.reason || null),
    ['Paused', String(status.paused)],
    ['Secondary', status.secondary],
    ['Delay', seconds(status.delay)],
    ['Max Loss', seconds(status.max_loss)],
    ['Write Lease TTL', seconds(status.ttl)],
    ['Cooldown', seconds(status.cooldown)],
    ['Stop Reads', String(status.stop_reads)],
    ['Lossless Renewals', String(status.lossless_renewals)],
  ];
}

function factRows({ witness, last_failover: last, rejoin }: AutoFailoverStatus): Rows {
  return [
    ['Witness', witness ? `${witness.type} at ${witness.location}` : 'not configured on this node'],
    ...optionalRow('Witness Link', witness && linkText(witness)),
    ...optionalRow('Witness Error on Secondary', witness?.secondary_error),
    ...optionalRow(
      'Last Automatic Failover',
      last &&
        `${utcOf(last.time)}, from ${last.from} to ${last.to} (epoch ${last.epoch}, report ${last.report} on ${last.to})`,
    ),
    ...optionalRow('Automatic Rejoin', rejoin && [rejoin.state, rejoin.reason].filter(Boolean).join(': ')),
  ];
}

function linkText({ state, error, last_contact }: WitnessStatus): string {
  if (state !== 'unreachable') return state;
  return `UNREACHABLE${last_contact ? ` since ${utcOf(last_contact)}` : ''}: ${error}`;
}

function seconds(count: number): string {
  return durationText(count * 1000);
}
