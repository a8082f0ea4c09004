/** `operator dr backup verify`: proves a backup by a restore into a scratch server. */

import type { BackupRow } from '@holdfast/api/backup';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { printTree } from '../../../../output/print.ts';
import { columns } from '../../../../output/table.ts';
import { askDr } from '../long-work.ts';
import { nameIn, timeFlag, whenDone } from './client.ts';

export const backupVerify = command({
  name: 'operator dr backup verify',
  synopsis: 'Proves a backup by a restore into a scratch server',
  help: `
Usage: {program} operator dr backup verify [options] [NAME]

  The server reads the files from the destination and restores them into an
  isolated scratch server. It compares the roots, unseals the scratch server,
  writes and reads a secret there, and throws it away. The exit code is 2 when
  the proof fails.

      $ {program} operator dr backup verify
`,
  flags: timeFlag,
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const path = `backup/verify/${await nameIn(call, client)}`;
    const begun = await askDr<BackupRow>(client, 'Error starting the proof', path, { time: call.flags.time });
    const { proof } = await whenDone(call, client, begun, ['verify']);
    if (proof === null || proof.time === begun.proof?.time)
      throw new Failure(2, 'The proof was interrupted. Run it again.');
    if (call.terminal.format !== 'table') printTree(call.terminal, proof);
    if (!proof.passed) throw new Failure(2, `The proof failed: ${proof.error}`);
    if (call.terminal.format !== 'table') return 0;
    const facts = columns([
      ['Restored to', `${proof.restored_to} (record ${proof.index})`],
      ['Files', `${proof.files}`],
      ['Entries', `${proof.entries}`],
      ['Root of the cluster', proof.expected_root],
      ['Root of the restore', proof.root],
      ['Duration', `${proof.duration_ms} ms`],
    ]);
    call.terminal.output(`Success! A scratch server served the backup, and the roots are equal.\n\n${facts}`);
    return 0;
  },
});
