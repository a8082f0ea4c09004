/** `operator dr backup restore`: restores the cluster to a point in time from a backup. */

import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRestored } from '@holdfast/api/backup';
import { OVERRIDES } from '@holdfast/api/overrides';
import type { Client } from '../../../../client/client.ts';
import { type BaseCall, command } from '../../../../command.ts';
import { confirm, yesFlag } from '../../../../input/confirmation.ts';
import { printTree } from '../../../../output/print.ts';
import { restoreQuestion } from '../../../replacements.ts';
import { warnOfOlderRestore } from '../../older-restore.ts';
import { byteSize } from '../../raft/snapshot/one-file.ts';
import { autoSealAdvice, awaitsKeysText } from '../../restored-seal.ts';
import { requestDrData, watch } from '../long-work.ts';
import { fromFlag, patiently, sourceIn, statusOf, timeField, timeFlag } from './client.ts';

/** Without a terminal, the progress gets a line this often. */
const LOGGED_MS = 10_000;

export const backupRestore = command({
  name: 'operator dr backup restore',
  synopsis: 'Restores the cluster from a backup to a point in time',
  help: `
Usage: {program} operator dr backup restore [options] [NAME] [K=V...]

  WARNING: This replaces the live data of the cluster and its DR secondaries.
  At a terminal it asks first. Preview it with -dry-run.
  For one secret, mount or namespace, use "{program} recover" instead.

  The server stages the restored data and verifies its Merkle root before it
  changes anything. Later writes are kept as stranded writes.

      $ {program} operator dr backup restore -dry-run -time=2026-03-01T03:12:08Z
      $ {program} operator dr backup restore -time=2026-03-01T03:12:08Z

  Revocations, audit devices, backup settings and key versions stay as they are
  now. To undo a mass revocation, add -revive-credentials.

  With -time and without NAME, it uses a backup that covers the time.

  If a file is missing or corrupt, the restore fails and reports the gap. Use
  -time or -file to restore to a point before the gap.

  Restoring to a point before a rekey requires -keep-keys or -force, and the
  server stays unsealed. With -keep-keys the current unseal keys stay valid.
  With -force the OLD unseal keys become valid again and the current ones
  stop working. First make sure that the key holders still have the old keys.

  If every cluster is lost, initialize and unseal a new server, log in, and
  restore with -from. Then submit the key shares of the backup with
  "{program} operator unseal", unless the server has its key service:

      $ {program} operator dr backup restore -force -replace-original \\
          -from=s3://backups/prod

  Without -replace-original the server is a copy for a rehearsal: it leaves
  the original's passwords, leases, backups and secondaries alone.

  A bucket takes the same variables and settings as in "configure".
`,
  flags: {
    from: { ...fromFlag.from, nonEmpty: true },
    ...timeFlag,
    file: {
      kind: 'string',
      nonEmpty: true,
      usage: 'Restore up to the end of this backup file, instead of -time.',
    },
    force: { kind: 'bool', usage: OVERRIDES.restore },
    'keep-keys': { kind: 'bool', usage: OVERRIDES.keepKeys },
    'revive-credentials': { kind: 'bool', usage: OVERRIDES.reviveCredentials },
    'replace-original': { kind: 'bool', usage: OVERRIDES.replaceOriginal },
    'dry-run': { kind: 'bool', usage: 'Show what would be restored, and change nothing.' },
    ...yesFlag,
  },
  output: ['format'],
  async run(call) {
    const { from, time, file, force, 'dry-run': dry_run } = call.flags;
    const client = await call.connect();
    const at = timeField(time);
    const fields = {
      time: at,
      file,
      force,
      dry_run,
      keep_keys: call.flags['keep-keys'],
      // A server of 0.5.0 refuses the next two, so they are sent only when they are set.
      ...(call.flags['replace-original'] && { replace_original: true }),
      ...(call.flags['revive-credentials'] && { revive_credentials: true }),
      ...(await sourceIn(call, client, from, at)),
    };
    const point = file
      ? `the backup up to the file ${file}`
      : at
        ? `the backup as of ${at}`
        : 'the latest backup';
    await warnOfOlderRestore(call, client);
    if (!dry_run) await confirm(call, client, restoreQuestion(point, force));
    const answer = requestDrData<BackupRestored>(
      patiently(client, 0),
      'Error restoring the backup',
      'backup/restore',
      fields,
    );
    await showProgress(call, client, answer);
    const restored = await answer;
    if (call.terminal.format !== 'table') return printTree(call.terminal, restored);
    const awaits =
      restored.awaits_keys &&
      ((await awaitsKeysText(client, call.program)) ?? `"${call.program} status" shows the restore.`);
    const advice = force && !dry_run ? await autoSealAdvice(client, call.program) : undefined;
    call.terminal.output(
      awaits
        ? `Success! Verified the files up to ${restored.restored_to}.\n${awaits}`
        : doneText(call, restored, force, advice),
    );
    for (const warning of restored.warnings ?? []) call.terminal.warn(warning);
    return 0;
  },
});

async function showProgress(call: BaseCall, client: Client, answer: Promise<unknown>): Promise<void> {
  const { host } = call;
  const ended = Promise.allSettled([answer]).then(() => undefined);
  const readProgress = async () => {
    if (!host.stderr.isTerminal) await pause(LOGGED_MS, undefined, { ref: false });
    // At the end the token may belong to the data that was replaced.
    const { restoring } = await statusOf(client).catch(() => ({ restoring: null }));
    return restoring === null
      ? 'Restoring'
      : `Restoring: ${byteSize(restoring.done_bytes)} of ${byteSize(restoring.total_bytes)}`;
  };
  await watch(host, async () => {
    const line = await Promise.race([ended, readProgress()]);
    if (line !== undefined && !host.stderr.isTerminal) host.stderr.write(`${line}\n`);
    return line;
  });
}

function doneText({ program }: BaseCall, restored: BackupRestored, force: boolean, advice?: string): string {
  const { restored_to, files, bytes, index, root } = restored;
  if (restored.dry_run) {
    return `This cluster would be restored to ${restored_to}. Files to read: ${files} (${byteSize(bytes)}).`;
  }
  const isReplaced = restored.sealed || restored.replaced;
  return [
    `Success! Restored this cluster to ${restored_to}.`,
    `Checksum matches: Merkle root ${root} at WAL index ${index}.`,
    isReplaced
      ? (advice ?? 'The server is sealed. Unseal it with the keys that were valid at the restore point.')
      : 'The later writes are kept as a stranded set.',
    ...(force && !isReplaced
      ? ['The unseal keys of the restore point are valid again, even if a later rekey replaced them.']
      : []),
    isReplaced
      ? 'Tokens and other credentials that were revoked after the restore point are valid again.'
      : `"${program} operator dr put-back" lists the later writes, and puts back those that you select.`,
  ].join('\n');
}
