/** Restores the present primary to the end of the last `backup` step. */
import assert from 'node:assert/strict';
import { DR } from '../deployment.ts';
import type { Step } from '../step.ts';
import { destinationOf } from './backup.ts';

export const restoreBackup: Step = {
  name: 'restore-backup',
  obstacle: ({ hasBackup }) => !hasBackup && 'there is no backup',
  effect: () => ({ stranded: 'reachable' }),
  strands: true,
  async run(deployment, random) {
    const { primary, backup } = deployment;
    assert.ok(backup);
    const body = { ...destinationOf(deployment), file: backup.file, force: backup.keys !== primary.keys };
    await random.pick(primary.servers).must('POST', `${DR}/backup/restore`, body);
    deployment.restored(backup);
  },
};
