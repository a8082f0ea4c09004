/** `operator dr deleted`: when mounts and namespaces were deleted. */
import type { Deletion, Deletions } from '@holdfast/api/recovery';
import { utcOf } from '@holdfast/api/time';
import { exactly } from '../../../arguments.ts';
import type { Client, Query } from '../../../client/client.ts';
import { command } from '../../../command.ts';
import { printResult } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { requestData } from './long-work.ts';

export const drDeleted = command({
  name: 'operator dr deleted',
  synopsis: 'Lists when mounts and namespaces were deleted',
  help: `
Usage: {program} operator dr deleted [options]

  Lists recently disabled mounts and deleted namespaces, newest first, with the
  value of -time that recovers each of them. It lists those that the token may
  read or recover, also inside a namespace that was deleted afterwards.

      $ {program} operator dr deleted
      $ {program} recover payments/
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const found = await deletionsOf(await call.connect());
    return printResult(
      call.terminal,
      found,
      found.deleted.length === 0
        ? 'No deletion of a mount or namespace is recorded.'
        : deletionsTable(found.deleted),
    );
  },
});

export function deletionsTable(deleted: readonly Deletion[]): string {
  const rows = deleted.map((one) => [
    one.path,
    one.type,
    utcOf(one.time),
    one.existed_at,
    String(one.in_use),
  ]);
  return table([['Path', 'Type', 'Deleted', 'Recover As Of', 'Path In Use'], ...rows]);
}

export function deletionsOf(client: Client, query: Query = {}): Promise<Deletions> {
  return requestData(client, 'Error reading the recent deletions', 'sys/recovery/deleted', undefined, query);
}
