/** `operator dr backup status`: shows how recent the backups and their restore tests are. */

import {
  type BackupRow,
  NODE_ACCESS_TEXT,
  OF_ORIGINAL_TEXT,
  type RecoveryWindow,
} from '@holdfast/api/backup';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { printTree } from '../../../../output/print.ts';
import { columns } from '../../../../output/table.ts';
import { byteSize } from '../../raft/snapshot/one-file.ts';
import { operationTokenFlag, withOperationToken } from '../drill/client.ts';
import { noBackups, statusOf } from './client.ts';

export const backupStatus = command({
  name: 'operator dr backup status',
  synopsis: 'Shows the status of backups and restore tests',
  help: `
Usage: {program} operator dr backup status [options]

  Reads each destination and shows its current contents. The exit code is 2 if
  a destination is unreadable or is missing the latest files, or if the last
  backup or restore test failed.

  Run it on the primary. "Complete until" is the recovery point of the backup
  (RPO), and "Last restore test" is the last one that passed. "Recoverable
  from" is the start of the recovery window. A WARNING, which does not change
  the exit code, shows a window that has shrunk, nodes that cannot read the
  files, or a rekey that is not backed up.

  On a DR secondary, with -dr-token, it shows whether the nodes of that
  cluster can read the files.

      $ {program} operator dr backup status
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const status = await statusOf(await withOperationToken(await call.connect(), call));
    const { backups } = status;
    if (call.terminal.format !== 'table') printTree(call.terminal, status);
    else call.terminal.output(backups.map(rowText).join('\n\n') || noBackups(call));
    return backups.some(({ last_error, proof }) => last_error !== '' || proof?.passed === false) ? 2 : 0;
  },
});

function windowRows({ from, from_any_node, from_current_keys, nodes, warnings }: RecoveryWindow): string[][] {
  return [
    ['Recoverable from', from || 'none'],
    ...(nodes.length > 0 ? [['On any node, from', from_any_node || 'none']] : []),
    ...(from_current_keys === from ? [] : [['Current keys from', from_current_keys || 'none']]),
    ...nodes.map(({ node, access }) => ['Node', `${node} ${NODE_ACCESS_TEXT[access]}`]),
    ...warnings.map(({ message, remedy }) => ['WARNING', `${message} ${remedy}`]),
  ];
}

function rowText(row: BackupRow): string {
  const { running, proof } = row;
  if (row.of_original)
    return columns([
      ['Backup', row.name],
      ['Destination', row.url],
      ['Not running', OF_ORIGINAL_TEXT],
    ]);
  const isUnknown = row.destination_state === 'unknown';
  const held = (text: string, none: string) => (isUnknown ? 'unknown' : text || none);
  return columns([
    ['Backup', row.name],
    ['Destination', row.url],
    ['Complete until', held(row.last_backup, 'no backup')],
    ['Last full backup', held(row.last_full, 'none')],
    ['Next full backup', row.next_full],
    ['Last restore test', row.last_verified || 'never'],
    ['Files', held(row.files === 0 ? '' : `${row.files} (${byteSize(row.bytes)})`, 'none')],
    ...row.windows.map(({ from, to }) => ['Restores', from === to ? from : `${from} to ${to}`]),
    ...(row.recovery_window ? windowRows(row.recovery_window) : []),
    ...row.gaps.map(({ message }) => ['Gap', message]),
    ...(row.retention_warning ? [['Retention', row.retention_warning]] : []),
    ...(running === null ? [] : [['Running', `${running.task}, ${running.percent}%`]]),
    ...(row.last_error === '' ? [] : [['BACKUP FAILED', row.last_error]]),
    ...(proof?.passed === false ? [['RESTORE TEST FAILED', proof.error]] : []),
  ]);
}
