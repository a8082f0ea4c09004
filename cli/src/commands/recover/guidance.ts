/** The guidance that `recover` prints with -list, or when it lacks a path or a time: what was deleted, and the next command. */
import type { Deletion } from '@holdfast/api/recovery';
import { shellWord } from '@holdfast/api/shell-word';
import { utcOf } from '@holdfast/api/time';
import type { Client } from '../../client/client.ts';
import type { BaseCall, ExitCode } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { changesOf, changesTable } from '../operator/dr/backup/changes.ts';
import { statusOf } from '../operator/dr/backup/client.ts';
import { deletionsOf, deletionsTable } from '../operator/dr/deleted.ts';
import { pathArguments } from './arguments.ts';
import { type Source, withSnapshot } from './loaded.ts';
import { paragraphs } from './report.ts';

const ROWS_MAX = 50;
const EXAMPLE_AGE_MS = 600_000;
const EXAMPLE_TIME = '"10m ago"';

export async function listRecoverable(call: BaseCall, source: Source | undefined): Promise<ExitCode> {
  const { terminal, program } = call;
  if (terminal.format !== 'table' || call.field !== '')
    throw new Failure(
      1,
      `-list needs -format=table, and no -field. For other formats, run:\n  ${program} operator dr deleted\n  ${program} operator dr backup changes -time=${EXAMPLE_TIME}`,
    );
  const client = await call.connect();
  terminal.output(
    await (source === undefined ? deletedText(call, client) : changedText(call, client, source)),
  );
  return 0;
}

export function missingPath(): Failure {
  return new Failure(
    1,
    paragraphs(
      'Not enough arguments (expected 1, got 0)',
      'Specify the PATH to recover, or add -list to see what was deleted.',
    ),
  );
}

/** Returns the error for a `recover` without -time, which suggests the command to run instead. */
export async function missingTime(
  call: BaseCall,
  client: Client,
  path: string,
  to: string,
  deleted: readonly Deletion[],
): Promise<Failure> {
  const parent = deleted.find((one) => !one.in_use && path.startsWith(one.path));
  const paths = pathArguments(path, to);
  const recover = commandIn(call, client);
  const next = parent
    ? `${parent.path} was deleted at ${utcOf(parent.time)}. To recover it with all that it held, run:\n  ${recover} ${pathArguments(parent.path)}`
    : previewText(recover, mayLookUp(call) ? await exampleTime(client) : EXAMPLE_TIME, paths);
  return new Failure(
    1,
    paragraphs(
      `Specify -time or -snapshot-id: ${path} is not a recently deleted mount or namespace. The token sees only those that it may read or recover.`,
      next,
    ),
  );
}

/**
 * Whether extra lookups are allowed, which is only at a terminal. Each request spends a use of the token, and a script
 * may have counted them. stdout is not checked, because a user may pipe the output.
 */
function mayLookUp({ host, nonInteractive }: BaseCall): boolean {
  return !nonInteractive && host.stdin.isTerminal;
}

/** The time in a recovery window that is nearest to ten minutes ago. Not every token may read the windows. */
async function exampleTime(client: Client): Promise<string> {
  const status = await statusOf(client.forPreflight().inNamespace('')).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    return undefined;
  });
  const wanted = Date.now() - EXAMPLE_AGE_MS;
  const [nearest = wanted] = (status?.backups ?? [])
    .flatMap(({ windows }) => windows)
    .map(({ from, to }) => Math.min(Math.max(wanted, Date.parse(from)), Date.parse(to)))
    .toSorted((one, other) => Math.abs(one - wanted) - Math.abs(other - wanted));
  return nearest === wanted ? EXAMPLE_TIME : new Date(nearest).toISOString();
}

function previewText(recover: string, time: string, paths: string): string {
  return paragraphs(
    `Give a time at which it was intact, and preview the result:\n  ${recover} -dry-run -time=${time} ${paths}`,
    searchText(recover, time),
  );
}

function searchText(recover: string, time: string): string {
  return `To list the secrets and other items that were deleted or changed since a time, run:\n  ${recover} -list -time=${time}`;
}

async function deletedText(call: BaseCall, client: Client): Promise<string> {
  const { deleted } = await deletionsOf(client);
  const search = searchText(commandIn(call, client), await exampleTime(client));
  if (deleted.length === 0)
    return paragraphs('This token sees no recently deleted mount or namespace.', search);
  const last = deleted.find(({ in_use }) => !in_use);
  return paragraphs(
    'Recently deleted mounts and namespaces, newest first:',
    deletionsTable(deleted.slice(0, ROWS_MAX)),
    deleted.length > ROWS_MAX ? `"${call.program} operator dr deleted" lists the earlier ones.` : '',
    last
      ? `To recover ${last.path} as of just before its deletion, run:\n  ${commandIn(call, client)} ${pathArguments(last.path)}`
      : '',
    search,
  );
}

async function changedText(call: BaseCall, client: Client, source: Source): Promise<string> {
  const changes = await withSnapshot(call, client, source, (snapshot_id) =>
    changesOf(call, client, { snapshot_id }, { limit: ROWS_MAX, created: false }),
  );
  if (changes.length === 0)
    return 'This token sees nothing that was deleted or changed since then. Try an earlier time.';
  // The time is absolute, because "10m ago" means a later one in the next command.
  const point =
    'id' in source
      ? `-snapshot-id=${shellWord(source.id)}`
      : `-time=${new Date(source.time).toISOString()}${source.backup && ` -backup=${shellWord(source.backup)}`}`;
  return paragraphs(
    'Deleted or changed since then:',
    changesTable(changes.slice(0, ROWS_MAX)),
    changes.length > ROWS_MAX
      ? `There are more. To see those of one folder, run:\n  ${commandIn(call, client)} -dry-run ${point} PATH`
      : '',
    `To recover one of them, or a folder, run:\n  ${commandIn(call, client)} ${point} PATH`,
  );
}

function commandIn({ program }: BaseCall, { namespace }: Client): string {
  return [program, 'recover', namespace && `-namespace=${shellWord(namespace)}`].filter(Boolean).join(' ');
}
