/** `operator raft snapshot restore FILE`: restores a cluster to the state in a snapshot. */
import { createReadStream } from 'node:fs';
import { CONVERSION_PATH, STOP_THE_SOURCE } from '@holdfast/api/conversion-status';
import { OVERRIDES } from '@holdfast/api/overrides';
import type { Client } from '../../../../client/client.ts';
import { parseSecret } from '../../../../client/secret.ts';
import type { HttpResponse } from '../../../../client/transport.ts';
import { command, type ExitCode } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { confirmUnlessVault, yesFlag } from '../../../../input/confirmation.ts';
import { compactJson } from '../../../../output/json.ts';
import type { Terminal } from '../../../../terminal.ts';
import { restoreQuestion } from '../../../replacements.ts';
import { warnOfOlderRestore } from '../../older-restore.ts';
import { autoSealAdvice, awaitsKeysText } from '../../restored-seal.ts';
import { completeDryRun, followRestore, type Session, statusIn } from './conversion.ts';
import { printConversion } from './conversion-report.ts';
import { oneFile } from './one-file.ts';
import { isForeign, type SourceFile, sendFile, sourceFile } from './source-file.ts';

export const snapshotRestore = command({
  name: 'operator raft snapshot restore',
  synopsis: 'Replaces all data of the cluster with a snapshot',
  help: `
Usage: {program} operator raft snapshot restore [options] <snapshot_file>

  Restores a server from a snapshot. The server verifies the whole file before
  it replaces any data. Writes after the snapshot are kept as stranded writes
  ("{program} operator dr put-back"). At a terminal it asks first.

      $ {program} operator raft snapshot restore backup.snap

  Revocations, audit devices, backup settings and key versions stay as they are
  now. To undo a mass revocation, add -revive-credentials.

  Restoring to a point before a rekey requires -keep-keys or -force, and the
  server stays unsealed. With -keep-keys the current unseal keys stay valid.
  With -force the OLD unseal keys become valid again and the current ones
  stop working. First make sure that the key holders still have the old keys.

  A snapshot of another cluster also requires -force. The server is then
  sealed, and replaces its data once it has the keys of the snapshot:

      $ {program} operator raft snapshot restore -force backup.snap

  The server is then a copy: it serves, but leaves the original's passwords,
  leases, backups and secondaries alone. If the original is lost, add
  -replace-original, or run "{program} operator dr replace-original" later.

  A server with an auto seal unseals itself if it has the key service of the
  snapshot. Otherwise submit the snapshot's recovery keys in the same way.

  A snapshot of Vault or OpenBao, or the directory of a stopped Vault's file
  storage, is converted. Begin with a dry run. It prompts for the unseal keys
  of the source, or reads them from stdin, and exits with 2 if something would
  stop the restore:

      $ {program} operator raft snapshot restore -dry-run vault.snap
      $ {program} operator raft snapshot restore -force -exclude=nomad/ vault.snap

  Then unseal with the keys of the source. If the source has an auto seal,
  configure that seal on this server instead, with "disabled = true" unless it
  is also the seal of this server.
`,
  flags: {
    force: {
      kind: 'bool',
      usage: OVERRIDES.restore,
    },
    'keep-keys': { kind: 'bool', usage: OVERRIDES.keepKeys },
    'revive-credentials': { kind: 'bool', usage: OVERRIDES.reviveCredentials },
    'replace-original': { kind: 'bool', usage: OVERRIDES.replaceOriginal },
    'dry-run': {
      kind: 'bool',
      usage: 'Report what a Vault or OpenBao snapshot would restore, and change nothing.',
    },
    exclude: {
      kind: 'list',
      usage: 'Leave this namespace, mount or item of a Vault or OpenBao snapshot out. Can be repeated.',
    },
    'keep-closed': {
      kind: 'bool',
      usage: 'Keep what cannot be converted of a Vault or OpenBao snapshot, encrypted and closed.',
    },
    status: { kind: 'bool', usage: 'Show the progress or report of the latest conversion. Takes no file.' },
    cancel: {
      kind: 'bool',
      usage: 'Cancel a restore that waits for keys or converts, and serve the former data. Takes no file.',
    },
    ...yesFlag,
  },
  output: ['format'],
  async run(call) {
    const { force, exclude, status, cancel, 'dry-run': isDryRun, 'keep-keys': keepsKeys } = call.flags;
    const { host, terminal, program, nonInteractive } = call;
    const keepsClosed = call.flags['keep-closed'];
    const choices = { exclude, keep_closed: keepsClosed ? ['true'] : [] };
    const replaces = call.flags['replace-original'];
    if (replaces && (!force || isDryRun))
      throw new Failure(1, '-replace-original requires -force, and excludes -dry-run');
    if (keepsClosed && !force && !isDryRun) throw new Failure(1, '-keep-closed requires -force or -dry-run');
    if (keepsKeys && (force || isDryRun || status || cancel))
      throw new Failure(1, '-keep-keys cannot be combined with -force, -dry-run, -status or -cancel');
    const revives = call.flags['revive-credentials'];
    if (revives && (isDryRun || status || cancel || keepsClosed || exclude.length > 0))
      throw new Failure(1, '-revive-credentials is only for the restore of a snapshot of this cluster');
    if (status || cancel) {
      if ((status && cancel) || force || isDryRun || exclude.length + call.args.length > 0)
        throw new Failure(1, '-status and -cancel take no file and no other option of the restore');
      return (status ? showStatus : cancelConversion)(await call.connect(), terminal);
    }
    if (exclude.length > 0 && !force && !isDryRun)
      throw new Failure(1, '-exclude requires -force or -dry-run');
    const named = oneFile(call.args, 'Snapshot file name is required');
    await using source = await sourceFile(named);
    const client = await call.connect();
    const session = { client, host, program, nonInteractive };
    if (isDryRun) {
      const started = statusIn(await upload(session, source, 'snapshot-dry-run', choices));
      return printConversion(terminal, await completeDryRun(session, started));
    }
    const converts = force && (await isForeign(source));
    if (converts) terminal.warn(`WARNING! ${STOP_THE_SOURCE}.`);
    await warnOfOlderRestore(call, client);
    await confirmUnlessVault(call, client, restoreQuestion(`the snapshot ${named}`, force));
    const done = client.settings.generate === undefined ? await doneText(client, source.path, force) : '';
    const { body } = await upload(
      session,
      source,
      exclude.length > 0 || keepsClosed ? 'snapshot-convert' : `snapshot${force ? '-force' : ''}`,
      {
        ...choices,
        replace_original: replaces ? ['true'] : [],
        keep_keys: keepsKeys ? ['true'] : [],
        revive_credentials: revives ? ['true'] : [],
      },
    );
    for (const warning of parseSecret(body)?.warnings ?? []) terminal.warn(warning);
    const awaits = force && !converts && (await awaitsKeysText(client, program));
    const converted = converts
      ? await followRestore(session)
      : awaits
        ? `Success! Verified the snapshot. ${awaits}`
        : undefined;
    if (terminal.format !== 'table') return 0;
    const advice = force && converted === undefined ? await autoSealAdvice(client, program) : undefined;
    terminal.output(converted ?? (advice === undefined ? done : `Success! Restored the snapshot. ${advice}`));
    return 0;
  },
});

async function upload(
  { client, host }: Session,
  source: SourceFile,
  endpoint: string,
  query: Readonly<Record<string, readonly string[]>>,
): Promise<HttpResponse> {
  const isDryRun = endpoint === 'snapshot-dry-run';
  const sent = sendFile(host, client, source, {
    path: `sys/storage/raft/${endpoint}`,
    label: isDryRun ? 'Uploading' : 'Restoring',
    query,
  });
  return orFail(isDryRun ? 'Error in the dry run' : 'Error installing the snapshot', sent);
}

async function showStatus(client: Client, terminal: Terminal): Promise<ExitCode> {
  const secret = await orFail('Error reading the status', client.read(CONVERSION_PATH));
  if (secret?.data === undefined)
    throw new Failure(2, 'This cluster has converted no Vault or OpenBao snapshot.');
  return printConversion(terminal, JSON.parse(compactJson(secret.data)));
}

async function cancelConversion(client: Client, terminal: Terminal): Promise<ExitCode> {
  await orFail('Error cancelling the restore', client.delete(CONVERSION_PATH));
  if (terminal.format === 'table')
    terminal.output('Success! Cancelled the restore (if one was in progress).');
  return 0;
}

/** Returns the success message. The server's state is read before the restore, because it cannot be determined afterwards. */
async function doneText(client: Client, path: string, force: boolean): Promise<string> {
  if (force) {
    return 'Success! Restored the snapshot. Only the unseal keys of the snapshot are valid now; if the server is sealed, unseal it with them. A DR secondary uses the previous keys until it has caught up. If the keys of the snapshot have leaked, rekey now.';
  }
  const done = 'Success! Restored the snapshot.';
  const { readSnapshotMeta } = await import('@holdfast/server/snapshot/inspect');
  const meta = await readSnapshotMeta(createReadStream(path));
  const health = await client.json('GET', 'sys/health').catch(() => undefined);
  const now = health?.get('last_wal');
  if (meta === undefined || typeof now !== 'number' || now <= meta.Index) return done;
  return `${done} The WAL index went from ${now} to ${meta.Index}; later writes that were still in the WAL are kept as stranded writes.`;
}
