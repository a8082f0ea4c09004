/**
 * Waits while a warm standby downloads a snapshot of its source (a Vault or OpenBao cluster) and converts it. The server does the
 * work, so the command can be interrupted at any time. The state `following` means that updates work, and `starting` that the
 * first one is under way. In any other state they have stopped, for example for lack of key shares (`needs-keys`).
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { SourceDetails, SourceKeyProgress, SourceStatus } from '@holdfast/api/warm-standby';
import type { Client } from '../../../../client/client.ts';
import { ApiError } from '../../../../client/errors.ts';
import type { BaseCall, ExitCode } from '../../../../command.ts';
import { Failure, orFail, RequestError } from '../../../../failure.ts';
import { askKeyShare } from '../../../../input/hidden.ts';
import { printData } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { wrap } from '../../../../output/wrap.ts';
import { requestDr } from '../responses.ts';
import { findingParagraphs, sourceRows, stateText } from './print.ts';

const POLL_MS = 500;
/** The server is briefly unavailable while the converted data replaces its own. */
const OUTAGE_POLLS_MAX = 60;

const ACTIVITIES: Readonly<Record<SourceStatus['activity'], string>> = {
  waiting: '',
  downloading: 'Downloading a snapshot of the source...',
  converting: 'Reading the snapshot...',
  applying: 'Storing the converted data...',
};

/** Waits until updates have stopped or a snapshot other than `before` is applied, and returns the status. */
export async function awaitSettled(
  { terminal }: BaseCall,
  client: Client,
  before: SourceStatus['snapshot'] = null,
): Promise<SourceStatus> {
  for (let shown = '', retries = 0; ; retries = OUTAGE_POLLS_MAX) {
    const status = await orFail('Error reading replication status', statusOf(client, retries));
    const isPending =
      status.state === 'following'
        ? status.snapshot?.requested === before?.requested
        : status.state === 'starting';
    if (!isPending) return status;
    const activity = ACTIVITIES[status.activity] || shown;
    if (activity !== shown) terminal.warn(activity);
    shown = activity;
    await pause(POLL_MS);
  }
}

/** Like `awaitSettled`, but also submits key shares for as long as they are needed and entered. */
export async function awaitSettledWithShares(call: BaseCall, client: Client): Promise<SourceStatus> {
  for (;;) {
    const status = await awaitSettled(call, client);
    if (status.state !== 'needs-keys') return status;
    if (status.keys_needed?.progress === 0)
      call.terminal.warn(
        wrap(`${status.summary} Enter nothing to leave the remaining ones to their holders.`),
      );
    const key = await askShare(call, status);
    if (key === '') return status;
    const submitted = requestDr<SourceKeyProgress>(client, 'source/key', { key }).catch((error: unknown) => {
      // At a terminal, the user can enter the share again.
      if (!call.host.stdin.isTerminal || !(error instanceof ApiError) || error.status !== 400) throw error;
      call.terminal.error(error.message);
    });
    await orFail('The warm standby is enabled, but refused a key share', submitted);
  }
}

/** Prompts for a key share; '' when none is entered. */
export async function askShare(
  { host, nonInteractive }: BaseCall,
  { keys_needed: keys }: SourceStatus,
): Promise<string> {
  if (keys === null || (nonInteractive && host.stdin.isTerminal)) return '';
  return askKeyShare(host, `Key share ${keys.progress + 1} of ${keys.threshold} (will be hidden): `);
}

/** Prints the result. The exit code is 2 when updates have stopped for another reason than missing key shares. */
export async function printOutcome(
  { terminal }: BaseCall,
  client: Client,
  status: SourceStatus,
): Promise<ExitCode> {
  const code = status.state === 'following' || status.state === 'needs-keys' ? 0 : 2;
  if (terminal.format !== 'table') return printData(terminal, status) || code;
  const paragraphs = [
    table([['Key', 'Value'], ...sourceRows(status)]),
    ...(status.state === 'following' ? [] : await findingsIfAllowed(client)),
    stateText(status),
  ];
  terminal.output(paragraphs.join('\n\n'));
  return code;
}

async function statusOf(client: Client, retries: number): Promise<SourceStatus> {
  try {
    const { source } = await requestDr<{ readonly source?: SourceStatus }>(client, 'status');
    if (source !== undefined) return source;
  } catch (error) {
    if (!(error instanceof RequestError) || retries === 0) throw error;
    await pause(POLL_MS);
    return statusOf(client, retries - 1);
  }
  throw new Failure(2, 'This cluster is not the warm standby of a Vault or OpenBao cluster.');
}

/**
 * Returns the conversion's findings, or nothing if they cannot be read: a key holder may have no token. The remedy text says how
 * to list them.
 */
function findingsIfAllowed(client: Client): Promise<readonly string[]> {
  return requestDr<SourceDetails>(client, 'source').then(findingParagraphs, () => []);
}
