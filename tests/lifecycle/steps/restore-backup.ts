/** Restores the present primary to the end of the last `backup` step. */
import assert from 'node:assert/strict';
import { DR } from '../../../tools/cluster/builder.ts';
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
    const server = random.pick(primary.servers);
    const keepsKeys = random.chance(0.5);
    const body = {
      ...(await destinationOf(deployment)),
      file: backup.file,
      [keepsKeys ? 'keep_keys' : 'force']: backup.keys !== primary.keys,
    };
    await server.must('POST', `${DR}/backup/restore`, body);
    deployment.restored(keepsKeys ? { ...backup, keys: primary.keys } : backup);
  },
};
