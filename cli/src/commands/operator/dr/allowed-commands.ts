/**
 * Builds the last table of `operator dr status`, which says which commands are allowed now: first the runbook's workflows, then
 * the low-level API operations.
 */
import type { AnyStatus, CommandStatus } from '@holdfast/api/dr-status';
import type { Plan, Workflow } from '@holdfast/api/failover';
import type { Client } from '../../../client/client.ts';
import { RequestError } from '../../../failure.ts';
import { table } from '../../../output/table.ts';
import { wrap } from '../../../output/wrap.ts';
import { requestDr } from './responses.ts';
import { NEEDS_WITHOUT_WITNESS } from './without-witness.ts';

const WORKFLOWS: readonly Workflow[] = ['failover', 'switchover', 'follow', 'failback'];
/** The timeout for reading a workflow's plan. The server itself waits 2 s for a cluster that does not respond. */
const PLAN_MS_MAX = 4000;

/**
 * The commands allowed while replication is disabled. The status of such a cluster matches Vault's exactly and names no commands;
 * a test compares this with the table of the server.
 */
const ALLOWED_WHEN_DISABLED: readonly string[] = [
  'enable-primary',
  'generate-public-key',
  'enable-secondary',
  'reindex',
  'merkle-check',
];

/** Formats the table of allowed commands; '' when the server names none. */
export async function commandsText(client: Client, status: AnyStatus): Promise<string> {
  const serves = status.mode === 'primary' && status.role !== 'fenced';
  const workflows = serves || status.mode === 'disabled' ? [] : WORKFLOWS;
  const named = (status.commands ?? []).flatMap((row) =>
    row.command === 'recover' ? recoverRows(row, serves) : [commandRow(row)],
  );
  const steps = status.mode === 'disabled' ? ALLOWED_WHEN_DISABLED.map((name) => [name, 'yes', '-']) : named;
  if (steps.length === 0) return '';
  const { rows, notes } = withNotes([
    ...(await Promise.all(workflows.map((workflow) => workflowRow(client, workflow)))),
    ...steps,
  ]);
  return [
    table([COMMAND_HEADER, ...rows]),
    [...notes, ...legend(status, serves)].map((note) => wrap(note)).join('\n'),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function legend({ commands = [] }: AnyStatus, serves: boolean): readonly string[] {
  if (!commands.some(({ command }) => command === 'recover')) return [];
  return [
    serves
      ? 'These are low-level API operations. Here "recover" restarts replication. It is not the command that recovers deleted items.'
      : 'Most of these are low-level API operations. The API\'s "secondary/recover" restarts replication, and recovers no deleted items.',
  ];
}

async function workflowRow(client: Client, workflow: Workflow): Promise<readonly string[]> {
  const transport = { ...client.settings.transport, timeoutMs: PLAN_MS_MAX, maxRetries: 0 };
  try {
    const { possible, summary, obstacles, needs } = await requestDr<Plan>(
      client.with({ transport }),
      workflow,
    );
    if (possible === 'no' || possible === 'done') return [workflow, 'no', summary];
    if (needs.includes('without_witness')) return [workflow, 'no', NEEDS_WITHOUT_WITNESS];
    return possible === 'yes' ? [workflow, 'yes', '-'] : [workflow, 'with force', obstacles.join(' ')];
  } catch (error) {
    if (error instanceof RequestError) return [workflow, 'unknown', 'run it with -dry-run'];
    throw error;
  }
}

/** In the API, "recover" restarts the replication link. The command of that name recovers deleted items. */
function recoverRows(row: CommandStatus, serves: boolean): readonly (readonly string[])[] {
  if (serves) return [commandRow(row)];
  return [
    ['recover', 'no', 'deleted items are recovered on the primary'],
    commandRow(row).with(0, 'secondary/recover (restart link)'),
  ];
}

const COMMAND_HEADER = ['Command', 'Allowed', 'Why not'];

function commandRow({ command, allowed, forcible, reason = '' }: CommandStatus): readonly string[] {
  return allowed ? [command, 'yes', '-'] : [command, forcible ? 'with force' : 'no', reason];
}

/** A longer reason is printed once below the table, because it would be repetitive or make the table too wide. */
const REPEATED_LENGTH_MAX = 60;
const SINGLE_LENGTH_MAX = 100;

function withNotes(rows: readonly (readonly string[])[]): {
  readonly rows: readonly (readonly string[])[];
  readonly notes: readonly string[];
} {
  const texts = rows.map((row) => row[2] ?? '');
  const lengthMax = (text: string) =>
    texts.indexOf(text) === texts.lastIndexOf(text) ? SINGLE_LENGTH_MAX : REPEATED_LENGTH_MAX;
  const notes = [...new Set(texts.filter((text) => text.length > lengthMax(text)))];
  const short = rows.map(([name = '', allowed = '', reason = '']) => {
    const at = notes.indexOf(reason);
    return [name, allowed, at < 0 ? reason : `see (${at + 1})`];
  });
  return { rows: short, notes: notes.map((text, at) => `(${at + 1}) ${text}`) };
}
