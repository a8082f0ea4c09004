/** `operator dr backup verify`: tests a backup by restoring it into a scratch server. */

import type { BackupRow } from '@holdfast/api/backup';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { printTree } from '../../../../output/print.ts';
import { columns } from '../../../../output/table.ts';
import { requestDrData } from '../long-work.ts';
import { backupNameIn, timeField, timeFlag, whenDone } from './client.ts';

export const backupVerify = command({
  name: 'operator dr backup verify',
  synopsis: 'Runs a restore test, which changes no live data',
  help: `
Usage: {program} operator dr backup verify [options] [NAME]

  The server restores the files from the destination into an isolated scratch
  server and verifies the Merkle root. It then unseals the scratch server,
  writes and reads a secret, and discards the scratch server. The exit code is
  2 if the restore test fails.

      $ {program} operator dr backup verify
`,
  flags: timeFlag,
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const time = timeField(call.flags.time);
    const path = `backup/verify/${await backupNameIn(call, client, time)}`;
    const begun = await requestDrData<BackupRow>(client, 'Error starting the restore test', path, { time });
    const { proof } = await whenDone(call, client, begun, ['verify']);
    if (proof === null || proof.time === begun.proof?.time)
      throw new Failure(2, 'The restore test was interrupted. Run it again.');
    if (call.terminal.format !== 'table') printTree(call.terminal, proof);
    if (!proof.passed) throw new Failure(2, `The restore test failed: ${proof.error}`);
    if (call.terminal.format !== 'table') return 0;
    const facts = columns([
      ['Restored to', `${proof.restored_to} (WAL index ${proof.index})`],
      ['Files', `${proof.files}`],
      ['Entries', `${proof.entries}`],
      ['Merkle root of the cluster', proof.expected_root],
      ['Merkle root of the restore', proof.root],
      ['Duration', `${proof.duration_ms} ms`],
    ]);
    call.terminal.output(
      `Success! Backup verified: the restore test passed and the checksum matches.\n\n${facts}`,
    );
    return 0;
  },
});
