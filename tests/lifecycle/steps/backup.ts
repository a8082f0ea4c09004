/** Takes a full or incremental backup, sometimes runs a restore test, and checks the recovery window. The schedule stays on during later steps. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupFiles, BackupStatus } from '@holdfast/api/backup';
import type { GivenSettings } from '@holdfast/core/backup/settings';
import { writeMonth } from '../../../server/src/backup/testing/month.ts';
import { startBucket } from '../../../tools/cluster/bucket.ts';
import { DR } from '../../../tools/cluster/builder.ts';
import type { Deployment } from '../deployment.ts';
import type { Server } from '../server.ts';
import type { Step } from '../step.ts';

export const backup: Step = {
  name: 'backup',
  effect: () => ({ hasBackup: true }),
  async run(deployment, random) {
    const server = random.pick(deployment.primary.servers);
    const command = (...words: readonly string[]) =>
      server.command('operator', 'dr', 'backup', ...words, 'main');
    const destination = await destinationOf(deployment);
    await scheduleBackups(deployment, server);
    await command('run', `-full=${random.chance(0.3)}`);
    if (random.chance(0.3)) await command('verify');
    const { files } = (await server.must('POST', `${DR}/backup/files`, destination)).data;
    await checkWindow(server, files);
    deployment.backup = deployment.saved(files.at(-1).name);
  },
};

export async function scheduleBackups(deployment: Deployment, server: Server): Promise<void> {
  const destination = await destinationOf(deployment);
  // A restore may have gone back to before the schedule.
  if ((await server.insist('GET', `${DR}/backup/config/main`)).status !== 200) {
    // In a bucket, the steps that follow meet merges.
    const schedule = { retain: 100, ...(deployment.shape.bucket && { increment_interval: '1s' }) };
    await server.must('POST', `${DR}/backup/config/main`, { ...destination, ...schedule });
  }
}

export function destinationOf(deployment: Deployment): Promise<GivenSettings> {
  deployment.destination ??= createDestination(deployment);
  return deployment.destination;
}

async function createDestination({ world, shape, folder, production }: Deployment): Promise<GivenSettings> {
  if (shape.bucket) {
    const { settings, upload } = await startBucket(world, shape.bucket);
    await upload((await writeMonth(world, { days: 30, everyMinutes: 120, secrets: 10, settings })).files);
    return settings;
  }
  const path_prefix = production?.backupDirectory ?? join(folder, 'backups');
  mkdirSync(path_prefix, { recursive: true });
  return { storage_type: 'local', path_prefix };
}

/**
 * All nodes share the destination and no file expires, so the window begins with the first backup, whatever steps came since.
 * It may have a gap: a secondary that is promoted right after its sync lacks the WAL that continues the files.
 */
async function checkWindow(server: Server, files: BackupFiles['files']): Promise<void> {
  const { backups }: BackupStatus = await server.read(`${DR}/backup/status`);
  const window = backups.find(({ name }) => name === 'main')?.recovery_window;
  assert.ok(window);
  assert.equal(window.from, files.find(({ lineage }) => lineage === files.at(-1)?.lineage)?.time);
  const earlier = window.lost.filter(({ from }) => Date.parse(from) < Date.parse(window.from));
  assert.deepEqual(earlier, [], 'the recovery window has lost its beginning');
  const warnings = window.warnings.filter(({ kind }) => kind !== 'shrunk');
  assert.deepEqual(warnings, [], 'a node or the current key shares cannot use the backup');
}
