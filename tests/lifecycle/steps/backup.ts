/** Takes a full or incremental backup, and sometimes runs a restore test. The schedule stays on during later steps. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Deployment, DR } from '../deployment.ts';
import type { Server } from '../server.ts';
import type { Step } from '../step.ts';

export const backup: Step = {
  name: 'backup',
  effect: () => ({ hasBackup: true }),
  async run(deployment, random) {
    const server = random.pick(deployment.primary.servers);
    const command = (...words: readonly string[]) =>
      server.command('operator', 'dr', 'backup', ...words, 'nightly');
    const destination = destinationOf(deployment);
    await scheduleBackups(deployment, server);
    await command('run', `-full=${random.chance(0.3)}`);
    if (random.chance(0.3)) await command('verify');
    const { files } = (await server.must('POST', `${DR}/backup/files`, destination)).data;
    deployment.backup = deployment.saved(files.at(-1).name);
  },
};

export async function scheduleBackups(deployment: Deployment, server: Server): Promise<void> {
  const destination = destinationOf(deployment);
  // A restore may have gone back to before the schedule.
  if ((await server.insist('GET', `${DR}/backup/config/nightly`)).status !== 200) {
    mkdirSync(destination.path_prefix, { recursive: true });
    await server.must('POST', `${DR}/backup/config/nightly`, { ...destination, retain: 100 });
  }
}

export function destinationOf({ folder }: Deployment): { storage_type: string; path_prefix: string } {
  return { storage_type: 'local', path_prefix: join(folder, 'backups') };
}
