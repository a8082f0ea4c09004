/** `operator dr backup list`: lists the files of a backup and the times that they restore. */

import type { BackupFiles } from '@holdfast/api/backup';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { printTree } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { byteSize } from '../../raft/snapshot/one-file.ts';
import { requestDrData } from '../long-work.ts';
import { fromFlag, sourceIn } from './client.ts';

export const backupList = command({
  name: 'operator dr backup list',
  synopsis: 'Lists backup files and the recovery window',
  help: `
Usage: {program} operator dr backup list [options] [NAME] [K=V...]

  Lists the files at the destination. On a new server, use -from:

      $ {program} operator dr backup list
      $ {program} operator dr backup list -from=s3://backups/prod
`,
  flags: flags({ ...fromFlag, increments: { kind: 'bool', usage: 'Also list incremental backups.' } }),
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const source = await sourceIn(call, client, call.flags.from);
    const found = await requestDrData<BackupFiles>(
      client,
      'Error listing the backup',
      'backup/files',
      source,
    );
    if (call.terminal.format !== 'table') return printTree(call.terminal, found);
    const { url, files, windows, gaps = [] } = found;
    if (files.length === 0) throw new Failure(2, `${url} contains no backup with this file_prefix.`);
    const rows = files
      .filter(({ kind }) => kind === 'full' || call.flags.increments)
      .map(({ time, kind, bytes, name }) => [time, kind, byteSize(bytes), name]);
    const isShared = new Set(files.map(({ lineage }) => lineage)).size > 1;
    const whose = (lineage: string) => (isShared && lineage ? ` (lineage ${lineage})` : '');
    const lines = windows.map(
      ({ from, to, lineage }) =>
        `Recovery window${whose(lineage)}: ${from === to ? from : `${from} to ${to}`}.`,
    );
    const increments = files.filter(({ kind }) => kind === 'increment').length;
    call.terminal.output(
      [
        table([['Time', 'Kind', 'Size', 'File'], ...rows]),
        '',
        `Incremental backups: ${increments}`,
        ...lines,
      ].join('\n'),
    );
    for (const { lineage, message } of gaps) call.terminal.warn(`WARNING${whose(lineage)}: ${message}`);
    const cutOff = files.filter(({ restorable }) => !restorable).length;
    if (cutOff > 0) call.terminal.warn(`Files that cannot be restored: ${cutOff}`);
    return 0;
  },
});
