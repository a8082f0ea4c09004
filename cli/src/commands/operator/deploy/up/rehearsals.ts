/** The first restore test and the first drill. */
import { type BackupRow, type BackupStatus, NODE_ACCESS_TEXT } from '@holdfast/api/backup';
import type { DrillStatus, SignedDrill } from '@holdfast/api/drill';
import { Failure } from '../../../../failure.ts';
import { recordText } from '../../dr/drill/print.ts';
import { onCallToken, passwordOf } from './access.ts';
import type { Cluster } from './cluster.ts';
import { allowing, DR, Pending } from './requests.ts';

export const BACKUP_NAME = 'main';

export async function verifyBackup(primary: Cluster): Promise<void> {
  const after = async (task: 'run' | 'verify') => {
    await primary.send(`${DR}/backup/${task}/${BACKUP_NAME}`, {});
    return primary.run.until(async () => {
      const row = await backupOf(primary);
      if (row.running)
        throw new Pending(`the backup task "${row.running.task}" is at ${row.running.percent}%`);
      return row;
    });
  };
  const earlier = (await backupOf(primary)).proof?.time;
  const taken = await after('run');
  if (taken.last_error !== '') throw new Failure(2, `The backup failed: ${taken.last_error}`);
  // The server may have verified its first backup by itself.
  const { proof } = taken.proof && taken.proof.time !== earlier ? taken : await after('verify');
  if (proof === null || proof.time === earlier) throw new Pending('the restore test was interrupted');
  if (!proof.passed) throw new Failure(2, `The restore test failed: ${proof.error}`);
}

/** Nodes that have not reported yet are left to the doctor. */
export async function warnOfUnsharedBackup(primary: Cluster): Promise<void> {
  const { url, recovery_window } = await backupOf(primary);
  for (const { node, access } of recovery_window?.nodes ?? []) {
    if (access === 'missing' || access === 'unreadable')
      primary.run.options.call.terminal.warn(
        `WARNING: All nodes must share ${url}, but ${node} ${NODE_ACCESS_TEXT[access]}.`,
      );
  }
}

/** The on-call token starts it, and an administrator logs in to the promoted copy. */
export async function runDrill(secondary: Cluster): Promise<void> {
  const { run } = secondary;
  const token = onCallToken(run);
  const idle = () =>
    run.until(async () => {
      const { running } = await secondary.read<DrillStatus>(`${DR}/drill/status`, token);
      if (running) throw new Pending(`the drill is at the step "${running.step}"`);
    });
  const checks = run.options.description.administrators.slice(0, 1).map((name) => ({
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
  if (signed === undefined) throw new Pending('the drill was interrupted');
  if (!signed.record.passed) throw new Failure(2, recordText(signed.record));
}

async function backupOf(primary: Cluster): Promise<BackupRow> {
  const { backups } = await primary.read<BackupStatus>(`${DR}/backup/status`);
  const row = backups.find(({ name }) => name === BACKUP_NAME);
  if (row === undefined) throw new Pending(`the backup "${BACKUP_NAME}" is not scheduled`);
  return row;
}
