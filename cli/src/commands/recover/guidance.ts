/** What `recover` says when it lacks a path or a time: what was deleted, and the next command. */
import type { Deletion } from '@holdfast/api/recovery';
import { utcOf } from '@holdfast/api/time';
import type { Client } from '../../client/client.ts';
import type { BaseCall } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { changesOf, changesTable } from '../operator/dr/backup/changes.ts';
import { deletionsOf, deletionsTable } from '../operator/dr/deleted.ts';
import { pathArguments, shellWord } from './arguments.ts';
import { type Source, withSnapshot } from './loaded.ts';
import { paragraphs } from './report.ts';

const ROWS_MAX = 50;

/** The usage error is the same whatever the server answers, so a failed lookup only becomes part of its text. */
export async function missingPath(call: BaseCall, source: Source | undefined): Promise<Failure> {
  const found = await call
    .connect()
    .then((client) => {
      if (client.settings.generate !== undefined) return '';
      return source === undefined ? deletedText(call, client) : changedText(call, client, source);
    })
    .catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      return `It is unknown what was deleted. ${error.message.trimEnd()}`;
    });
  return new Failure(1, paragraphs('Nothing has changed. Specify the PATH to recover.', found));
}

export function missingTime(
  call: BaseCall,
  client: Client,
  path: string,
  to: string,
  deleted: readonly Deletion[],
): Failure {
  const parent = deleted.find((one) => !one.in_use && path.startsWith(one.path));
  const paths = pathArguments(path, to);
  const recover = commandIn(call, client);
  const next = parent
    ? `${parent.path} was deleted at ${utcOf(parent.time)}. To recover it with all that it held, run:\n  ${recover} ${pathArguments(parent.path)}`
    : paragraphs(
        `Give a time at which it was intact, and preview the result:\n  ${recover} -dry-run -time="10m ago" ${paths}`,
        searchText(recover),
      );
  return new Failure(
    1,
    paragraphs(
      `Specify -time or -snapshot-id: ${path} is not a recently deleted mount or namespace. The token sees only those that it may read or recover.`,
      next,
    ),
  );
}

function searchText(recover: string): string {
  return `To list the secrets and other items that were deleted or changed since a time, run:\n  ${recover} -time="10m ago"`;
}

async function deletedText(call: BaseCall, client: Client): Promise<string> {
  const { deleted } = await deletionsOf(client);
  const search = searchText(commandIn(call, client));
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
      ? 'There are more. To see those of one folder, give it as PATH and add -dry-run.'
      : '',
    `To recover one of them, or a folder, run:\n  ${commandIn(call, client)} ${point} PATH`,
  );
}

function commandIn({ program }: BaseCall, { namespace }: Client): string {
  return [program, 'recover', namespace && `-namespace=${shellWord(namespace)}`].filter(Boolean).join(' ');
}
