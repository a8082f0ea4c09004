/** `operator dr stranded [ID]`: writes of a former primary that did not reach the new one. */
import { atMostOne } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn } from '../../../client/dr-status.ts';
import { ApiError } from '../../../client/errors.ts';
import { type BaseCall, command } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { askShown } from '../../../input/hidden.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { isList, isMap, numberOf, type Tree, textOf } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';
import { rowsOf } from './rows.ts';
import { DR_TOKEN_FLAG } from './secret-flag.ts';
import { strandedElsewhere } from './status.ts';
import { type StrandedClient, strandedClient } from './stranded/client.ts';

export const drStranded = command({
  name: 'operator dr stranded',
  synopsis: 'Lists writes that were stranded by a failover',
  help: `
Usage: {program} operator dr stranded [options] [ID]

  A primary that is demoted after a failover may have acknowledged writes that
  never reached its secondary. These stranded writes are kept in a stranded
  set. Without ID the command lists the sets; with an ID or a unique ID prefix
  it lists the paths in one set, never the values.

      $ {program} operator dr stranded
      $ {program} operator dr stranded 122-9d10

  "operator dr put-back -all" on the new primary reapplies them. Export the
  stranded values:

      $ {program} operator dr stranded export -id=122-9d10 > lost.jsonl

  Permanently delete a stranded set, once it holds nothing that you need. At a
  terminal, the command asks for confirmation:

      $ {program} operator dr stranded -drop 122-9d10

  A stranded set is stored on the cluster that accepted the writes. A primary
  requires the sudo capability. A DR secondary allows no logins and requires a
  batch token in VAULT_TOKEN, such as the on-call token, or a DR operation
  token:

      $ token=$({program} operator dr token)
      $ {program} operator dr stranded -dr-token="$token"
`,
  flags: flags({
    'dr-token': DR_TOKEN_FLAG,
    drop: { kind: 'bool', usage: 'Permanently delete the stranded set.' },
    yes: { kind: 'bool', usage: 'Skip the confirmation prompt of -drop.' },
  }),
  output: ['format'],
  async run(call) {
    const id = atMostOne(call.args, '0-1');
    if (call.flags.drop && id === '')
      throw new Failure(1, 'Not enough arguments with -drop (expected 1, got 0)');
    const stranded = await strandedClient(call);
    const { client, base, explained } = stranded;
    const path = id === '' ? base : `${base}/${id}`;
    if (call.flags.drop) {
      if (!call.flags.yes && !call.nonInteractive && call.host.stdin.isTerminal)
        await confirmDrop(call, stranded, id);
      const dropped = client.delete(path).catch((error: unknown) => {
        throw error instanceof ApiError && error.status === 404 ? nothingToDrop(id) : error;
      });
      await orFail(`Error dropping ${id}`, explained(dropped));
      call.terminal.output(`Success! Dropped the stranded set: ${id}`);
      return 0;
    }
    const secret = await orFail('Error reading stranded sets', explained(client.read(path)));
    if (secret === undefined) throw new Failure(2, `No stranded set: ${id}`);
    if (call.terminal.format !== 'table') return printSecret(call.terminal, secret);
    const rows = secret.data?.get(id === '' ? 'sets' : 'changes');
    if (!isList(rows) || rows.length === 0) {
      call.terminal.output(id === '' ? await noSets(client) : 'The stranded set contains no changes.');
      return 0;
    }
    call.terminal.output(rowsTable(rows));
    return 0;
  },
});

/** Throws Failure 1 unless the operator agrees. */
async function confirmDrop(call: BaseCall, { client, base }: StrandedClient, id: string): Promise<void> {
  // A token may allow the deletion but not the list. The deletion reports any other failure.
  const list = (
    await client
      .forPreflight()
      .read(base)
      .catch(() => undefined)
  )?.data;
  const sets = ['sets', 'quarantined']
    .flatMap((field) => rowsOf(list?.get(field)))
    .filter((set) => textOf(set.get('id')).startsWith(id));
  if (list && sets.length === 0) throw nothingToDrop(id);
  const contents = sets.map(
    (set) => `${textOf(set.get('id'))}, WAL entries: ${numberOf(set.get('records'))}`,
  );
  call.terminal.warn(
    wrap(
      `This permanently deletes the stranded set (${contents.join('; ') || id}). Its writes and revocations are lost, unless they were already put back or repeated on the primary.`,
    ),
  );
  const answer = await askShown(call.host, { text: 'Type "yes" to drop it: ', to: 'stderr', optional: true });
  if (answer.toLowerCase() !== 'yes')
    throw new Failure(1, 'Nothing was dropped. Confirm with "yes", or add -yes.');
}

function nothingToDrop(id: string): Failure {
  return new Failure(
    2,
    `No stranded set: ${id}. It may have been dropped already, or be kept by another cluster.`,
  );
}

/** A set is kept where the writes were made, which is seldom where one looks first: on the new primary. */
async function noSets(client: Client): Promise<string> {
  const status = await client.read(DR_STATUS).catch(() => undefined);
  const elsewhere = strandedElsewhere(drStatusIn(status));
  return [
    `There are no stranded writes${elsewhere.length === 0 && status !== undefined ? '' : ' here'}.`,
    ...elsewhere,
  ].join('\n');
}

/** One column per field, in the order in which the server names them. */
function rowsTable(rows: readonly Tree[]): string {
  const maps = rows.filter(isMap);
  const names = [...new Set(maps.flatMap((row) => [...row.keys()]))];
  const cell = (value: Tree | undefined): string =>
    value === undefined || value === null ? '' : goValue(value);
  return table([names, ...maps.map((row) => names.map((name) => cell(row.get(name))))]);
}
