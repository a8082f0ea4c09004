/** The steps of `operator deploy up` that schedule the backup, and run the first restore test and the first drill. */

import { type BackupRow, type BackupStatus, NODE_ACCESS_TEXT } from '@holdfast/api/backup';
import { DRILL_INTERRUPTED, type DrillStatus, type SignedDrill } from '@holdfast/api/drill';
import type { Backup } from '@holdfast/server/deploy/description';
import { Failure } from '../../../../failure.ts';
import { recordText } from '../../dr/drill/print.ts';
import { onCallToken, passwordOf } from './access.ts';
import type { Cluster } from './cluster.ts';
import { allowing, DR, Pending } from './requests.ts';

const BACKUP_NAME = 'main';

/** The settings of a backup that say where its files are. */
export function destinationIn(fields: Backup['fields']): Backup['fields'] {
  return Object.fromEntries(
    Object.entries(fields).filter(([name]) => /^(?:storage_type|path_prefix|file_prefix|aws_.*)$/.test(name)),
  );
}

/**
 * Schedules the backup, takes one and runs a restore test on it. After a restore only the destination is updated, because
 * administrators may have changed the schedules and their retention.
 */
export async function scheduleBackup(primary: Cluster, fields: Backup['fields']): Promise<void> {
  const { backups } = await primary.read<BackupStatus>(`${DR}/backup/status`);
  const names = backups.map(({ name }) => name);
  const name = names.includes(BACKUP_NAME) ? BACKUP_NAME : (names[0] ?? BACKUP_NAME);
  const isRestored = primary.run.state.rebuild !== undefined && names.includes(name);
  if (name === BACKUP_NAME)
    await primary.send(`${DR}/backup/config/${name}`, isRestored ? destinationIn(fields) : fields);
  await verifyBackup(primary, name);
}

async function verifyBackup(primary: Cluster, name: string): Promise<void> {
  const after = async (task: 'run' | 'verify') => {
    await primary.send(`${DR}/backup/${task}/${name}`, {});
    return primary.run.until(async () => {
      const row = await backupOf(primary, name);
      if (row.running)
        throw new Pending(`the backup task "${row.running.task}" is at ${row.running.percent}%`);
      return row;
    });
  };
  const earlier = (await backupOf(primary, name)).proof?.time;
  const afterBackup = await after('run');
  if (afterBackup.last_error !== '') throw new Failure(2, `The backup failed: ${afterBackup.last_error}`);
  // The server may have verified its first backup by itself.
  const { proof } =
    afterBackup.proof && afterBackup.proof.time !== earlier ? afterBackup : await after('verify');
  if (proof === null || proof.time === earlier) throw new Pending('the restore test was interrupted');
  if (!proof.passed) throw new Failure(2, `The restore test failed: ${proof.error}`);
}

/**
 * Checks that every node can read the backup, or the first election or failover would empty the recovery window. A node reports a
 * change within seconds.
 */
export async function checkSharedBackup(primary: Cluster, secondary: Cluster): Promise<void> {
  const { run } = primary;
  // A sealed node reports nothing, and mounting the directory may take a restart.
  for (const cluster of [primary, secondary]) await cluster.unseal(await cluster.nodes());
  const { url, recovery_window: own } = await backupOf(primary, BACKUP_NAME);
  const { recovery_window: other } = await backupOf(secondary, BACKUP_NAME, onCallToken(run));
  const unknown = ({ site }: Cluster) => [{ node: site.name, access: 'unknown' } as const];
  const lacking = [...(own?.nodes ?? unknown(primary)), ...(other?.nodes ?? unknown(secondary))]
    .filter(({ access }) => access !== 'ok')
    .map(({ node, access }) => `${node} ${NODE_ACCESS_TEXT[access]}`);
  if (lacking.length > 0) throw new Pending(`all nodes must share ${url}, but ${lacking.join(', and ')}`);
}

/** Runs a drill with the on-call token, in which `administrators` log in to the promoted copy. */
export async function runDrill(secondary: Cluster, administrators: readonly string[]): Promise<void> {
  const { run } = secondary;
  const token = onCallToken(run);
  const idle = () =>
    run.until(async () => {
      const { running } = await secondary.read<DrillStatus>(`${DR}/drill/status`, token);
      if (running) throw new Pending(`the drill is at the step "${running.step}"`);
    });
  const checks = administrators.map((name) => ({
    name: `${name} logs in`,
    path: `auth/userpass/login/${name}`,
    body: { password: passwordOf(run, name) },
  }));
  await idle();
  const { data } = await secondary.send<{ data: { id: string } }>(`${DR}/drill/start`, { checks }, token);
  await idle();
  const signed = await secondary
    .read<SignedDrill>(`${DR}/drill/record/${data.id}`, token)
    .catch(allowing(404));
  if (signed === undefined || signed.record.error === DRILL_INTERRUPTED)
    throw new Pending('the drill was interrupted');
  if (!signed.record.passed) throw new Failure(2, recordText(signed.record));
}

async function backupOf(cluster: Cluster, name: string, token?: string): Promise<BackupRow> {
  const { backups } = await cluster.read<BackupStatus>(`${DR}/backup/status`, token);
  const row = backups.find((one) => one.name === name);
  if (row === undefined) throw new Pending(`the backup "${name}" is not scheduled`);
  return row;
}
