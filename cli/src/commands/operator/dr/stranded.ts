/** `operator dr stranded [ID]`: writes of a former primary that did not reach the new one. */
import { OVERRIDES } from '@holdfast/api/overrides';
import { atMostOne } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn } from '../../../client/dr-status.ts';
import { ApiError } from '../../../client/errors.ts';
import { command } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { confirm, yesFlag } from '../../../input/confirmation.ts';
import { printSecret } from '../../../output/print.ts';
import { isList } from '../../../output/tree.ts';
import { dropQuestion } from '../../replacements.ts';
import { rowsOf, rowsTable } from './rows.ts';
import { DR_TOKEN_FLAG } from './secret-flag.ts';
import { strandedElsewhere } from './status.ts';
import { strandedClient } from './stranded/client.ts';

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

  "operator dr put-back -all" on the new primary puts them back. Export the
  stranded values:

      $ {program} operator dr stranded export -id=122-9d10 > lost.jsonl

  A set that holds nothing more is dropped by itself. To give up the writes
  that you did not put back, drop it. That is refused while it has the only
  copy of a key, or a revocation that is not applied:

      $ {program} operator dr stranded -drop 122-9d10

  A stranded set is stored on the cluster that accepted the writes. A primary
  requires the sudo capability. A DR secondary allows no logins and requires a
  batch token in VAULT_TOKEN, such as the on-call token, or a DR operation
  token:

      $ token=$({program} operator dr token)
      $ {program} operator dr stranded -dr-token="$token"
`,
  flags: {
    'dr-token': DR_TOKEN_FLAG,
    drop: { kind: 'bool', usage: 'Permanently delete the stranded set.' },
    force: { kind: 'bool', usage: OVERRIDES.dropStranded },
    ...yesFlag,
  },
  output: ['format'],
  async run(call) {
    const id = atMostOne(call.args, '0-1');
    if (call.flags.drop && id === '')
      throw new Failure(1, 'Not enough arguments with -drop (expected 1, got 0)');
    if (call.flags.force && !call.flags.drop) throw new Failure(1, '-force requires -drop');
    const { client, base, withTokenHint: explained } = await strandedClient(call);
    const path = id === '' ? base : `${base}/${id}`;
    if (call.flags.drop) {
      await confirm(call, client, dropQuestion(id));
      const dropped = client
        .delete(path, call.flags.force ? { force: 'true' } : {})
        .catch((error: unknown) => {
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
    // One column per field, in the order in which the server names them.
    const names = rowsOf(rows).flatMap((row) => [...row.keys()]);
    call.terminal.output(rowsTable(rowsOf(rows), Object.fromEntries(names.map((name) => [name, name]))));
    return 0;
  },
});

function nothingToDrop(id: string): Failure {
  return new Failure(
    2,
    `No stranded set: ${id}. It may have been dropped already, or be kept by another cluster.`,
  );
}

/**
 * Returns the text for an empty list, which names the clusters that do have stranded sets. A set is kept where the writes were
 * made, and not on the new primary, where operators look first.
 */
async function noSets(client: Client): Promise<string> {
  const status = await client.read(DR_STATUS).catch(() => undefined);
  const elsewhere = strandedElsewhere(drStatusIn(status));
  return [
    `There are no stranded writes${elsewhere.length === 0 && status !== undefined ? '' : ' here'}.`,
    ...elsewhere,
  ].join('\n');
}
