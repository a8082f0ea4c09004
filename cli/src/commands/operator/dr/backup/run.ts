/** `operator dr backup run`: takes a backup now. */

import type { BackupRow } from '@holdfast/api/backup';
import { OVERRIDES } from '@holdfast/api/overrides';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { printTree } from '../../../../output/print.ts';
import { requestDrData } from '../long-work.ts';
import { backupNameIn, whenDone } from './client.ts';

export const backupRun = command({
  name: 'operator dr backup run',
  synopsis: 'Takes a backup now',
  help: `
Usage: {program} operator dr backup run [options] [NAME]

  Backs up all writes so far and waits until the destination has stored them.
  On failure the exit code is 2 and the server keeps retrying.

      $ {program} operator dr backup run
      $ {program} operator dr backup run -full nightly
`,
  flags: flags({
    full: { kind: 'bool', usage: 'Take a full backup instead of an incremental backup.' },
    'accept-window': {
      kind: 'bool',
      usage: OVERRIDES.acceptWindow,
    },
  }),
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const path = `backup/run/${await backupNameIn(call, client)}`;
    const begun = await requestDrData<BackupRow>(client, 'Error starting the backup', path, {
      full: call.flags.full,
      ...(call.flags['accept-window'] && { accept_window: true }),
    });
    const row = await whenDone(call, client, begun, ['full', 'increment']);
    if (call.terminal.format !== 'table') printTree(call.terminal, row);
    if (row.last_error !== '')
      throw new Failure(
        2,
        `The backup failed: ${row.last_error}\nThe server keeps retrying. "${call.program} operator dr backup status" shows the result.`,
      );
    const reached = call.flags.full ? row.last_full : row.last_backup;
    if (!(Date.parse(reached) >= Date.parse(begun.running?.started ?? reached))) {
      throw new Failure(2, 'The backup was interrupted. Run it again.');
    }
    for (const { message, remedy } of row.recovery_window?.warnings ?? [])
      call.terminal.warn(`WARNING: ${message} ${remedy}`);
    if (row.retention_warning) call.terminal.warn(`WARNING: ${row.retention_warning}`);
    if (call.terminal.format === 'table')
      call.terminal.output(`Success! ${row.url} has every write up to ${row.last_backup}.`);
    return 0;
  },
});
