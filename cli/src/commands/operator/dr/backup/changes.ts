/** `operator dr backup changes`: the API paths that differ between a backup and the live data. */
import { deletedText, type RecoveryChange, type RecoveryChanges } from '@holdfast/api/recovery';
import { atMostOne } from '../../../../arguments.ts';
import type { Client, Query } from '../../../../client/client.ts';
import { type BaseCall, command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { printTree } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { compareBytes } from '../../../../output/tree.ts';
import { sourceFlags, sourceOf, withSnapshot } from '../../../recover/loaded.ts';
import { requestData, showProgress } from '../long-work.ts';

export const backupChanges = command({
  name: 'operator dr backup changes',
  synopsis: 'Lists what has changed since a point in time',
  help: `
Usage: {program} operator dr backup changes [options] [PREFIX]

  Lists the API paths that were created, changed or deleted since a time,
  without values. It shows what your token may read or recover, and no tokens
  or leases. "{program} recover" takes these paths.

      $ {program} operator dr backup changes -time="03:12 UTC"
      $ {program} operator dr backup changes -time="1h ago" -created=false secret/
`,
  flags: {
    ...sourceFlags,
    created: { kind: 'bool', default: true, usage: 'Also list paths that were created since then.' },
    limit: { kind: 'int', default: 10_000, usage: 'Maximum number of paths to list.' },
  },
  output: ['format'],
  async run(call) {
    const prefix = atMostOne(call.args, '0-1').replace(/^\/+/, '');
    const { limit } = call.flags;
    const source = sourceOf(call);
    if (source === undefined) throw new Failure(1, 'Specify -time or -snapshot-id');
    if (limit < 1) throw new Failure(1, '-limit must be at least 1');
    const client = await call.connect();
    const found = await withSnapshot(call, client, source, (snapshot_id) =>
      changesOf(call, client, { snapshot_id, prefix }, call.flags),
    );
    const changes = found.slice(0, limit).sort((a, b) => compareBytes(a.path, b.path));
    const complete = found.length <= limit;
    if (call.terminal.format !== 'table') return printTree(call.terminal, { changes, complete });
    call.terminal.output(changes.length === 0 ? 'No changes were found.' : changesTable(changes));
    if (!complete)
      call.terminal.warn(
        `More than ${limit} paths differ. Give a prefix, -created=false or a higher -limit.`,
      );
    return 0;
  },
});

export function changesTable(changes: readonly RecoveryChange[]): string {
  const rows = changes.map((one) => [
    one.path,
    one.kind,
    one.change,
    String(one.recoverable),
    deletedText(one) || 'n/a',
  ]);
  return table([['Path', 'Kind', 'Change', 'Recoverable', 'Deleted'], ...rows]);
}

/** Reads the pages of changes, stopping at the first one that exceeds `limit`. */
export async function changesOf(
  { host, terminal }: BaseCall,
  client: Client,
  query: Query,
  { limit, created }: { readonly limit: number; readonly created: boolean },
): Promise<readonly RecoveryChange[]> {
  const found: RecoveryChange[] = [];
  let cursor = '';
  do {
    showProgress(host, `Comparing: ${found.length} found`);
    const page: RecoveryChanges = await requestData<RecoveryChanges>(
      client,
      'Error listing the changes',
      'sys/recovery/changes',
      undefined,
      { ...query, ...(cursor && { cursor }) },
    ).finally(() => showProgress(host, ''));
    found.push(...page.changes.filter(({ change }) => created || change !== 'created'));
    if (page.filtered && cursor === '' && terminal.format === 'table') {
      terminal.warn('Only the paths that this token may read or recover are listed.');
    }
    cursor = page.next;
  } while (cursor !== '' && found.length <= limit);
  return found;
}
