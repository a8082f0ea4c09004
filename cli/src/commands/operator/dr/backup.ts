/** The commands that schedule, take, list and verify backups. */

import {
  type BackupFiles,
  type BackupRow,
  NODE_ACCESS_TEXT,
  OF_ORIGINAL_TEXT,
  type RecoveryWindow,
} from '@holdfast/api/backup';
import { OVERRIDES } from '@holdfast/api/overrides';
import { exactly } from '../../../arguments.ts';
import { command, group } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { printResult, printSecret, printTree } from '../../../output/print.ts';
import { columns, table } from '../../../output/table.ts';
import { byteSize } from '../raft/snapshot/one-file.ts';
import {
  backupNameIn,
  fromFlag,
  noBackups,
  patiently,
  sourceIn,
  splitArguments,
  statusOf,
  timeField,
  timeFlag,
  whenDone,
} from './backup/client.ts';
import { operationTokenFlag, withOperationToken } from './drill/client.ts';
import { requestDrData } from './long-work.ts';

export const backup = group({
  name: 'operator dr backup',
  synopsis: 'Manages backups, and restores the whole cluster from one',
  help: `
Usage: {program} operator dr backup <subcommand> [options] [args]

  The primary writes full and incremental backups to a directory or an
  S3-compatible bucket, and verifies them with restore tests. Backups allow
  point-in-time recovery and do not require replication.

      $ {program} operator dr backup configure -to=/var/backups/holdfast nightly
      $ {program} operator dr backup verify
      $ {program} operator dr backup restore -time=2026-03-01T03:12:08Z

  A restore replaces all data of the cluster. To bring back one secret, mount
  or namespace, use "{program} recover".
`,
});

export const backupConfigure = command({
  name: 'operator dr backup configure',
  synopsis: 'Creates or changes a scheduled backup',
  help: `
Usage: {program} operator dr backup configure [options] NAME [K=V...]

  Tests the destination, then saves and prints the configuration. The first
  full backup starts immediately. A directory must be shared by all nodes,
  also those of DR secondaries. "backup status" warns if it is not.

      $ {program} operator dr backup configure -to=/var/backups/holdfast nightly
      $ {program} operator dr backup configure nightly retain=30

  For a bucket the command reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY,
  AWS_REGION and AWS_ENDPOINT_URL. Temporary keys are refused. Without keys the
  server uses its own AWS credentials, such as an IAM role:

      $ {program} operator dr backup configure -to=s3://backups/prod offsite

  The main settings, with their defaults:

      interval=24h             between full backups
      increment_interval=1m    between incremental backups; 0 disables them
      verify_interval=24h      between restore tests; 0 disables them
      retain=7                 full backups to keep, with their incrementals

  "{program} path-help sys/replication/dr/backup/config/NAME" lists all.
`,
  flags: { to: { kind: 'string', usage: 'A directory on the server, or s3://BUCKET/PREFIX.' } },
  output: ['format'],
  async run(call) {
    const { names, fields } = await splitArguments(call, call.flags.to);
    const path = `sys/replication/dr/backup/config/${exactly(1, names)}`;
    const client = await call.connect();
    if (Object.keys(fields).length > 0) {
      const answer = await orFail('Error configuring the backup', client.write(path, fields));
      for (const warning of answer?.warnings ?? []) call.terminal.warn(warning);
    }
    const settings = await orFail('Error reading the settings', client.read(path));
    if (settings === undefined) throw new Failure(2, 'No backup with this name exists. Create it with -to.');
    return printSecret(call.terminal, settings);
  },
});

export const backupDelete = command({
  name: 'operator dr backup delete',
  synopsis: 'Deletes a backup schedule',
  help: `
Usage: {program} operator dr backup delete [options] NAME

  Deletes the configuration of a backup. Its files are kept at the
  destination.

      $ {program} operator dr backup delete nightly
`,
  output: ['format'],
  async run(call) {
    const name = exactly(1, call.args);
    const client = await call.connect();
    await orFail('Error deleting the backup', client.delete(`sys/replication/dr/backup/config/${name}`));
    const text = `Success! Deleted the backup schedule (if it existed): ${name}. Its files are kept.`;
    return printResult(call.terminal, { deleted: name }, text);
  },
});

export const backupRun = command({
  name: 'operator dr backup run',
  synopsis: 'Takes a backup now',
  help: `
Usage: {program} operator dr backup run [options] [NAME]

  Backs up all writes so far and waits until the destination has stored them.
  On failure the exit code is 2 and the server keeps retrying.

      $ {program} operator dr backup run
      $ {program} operator dr backup run -full nightly
`,
  flags: {
    full: { kind: 'bool', usage: 'Take a full backup instead of an incremental backup.' },
    'accept-window': {
      kind: 'bool',
      usage: OVERRIDES.acceptWindow,
    },
  },
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const path = `backup/run/${await backupNameIn(call, client)}`;
    const begun = await requestDrData<BackupRow>(client, 'Error starting the backup', path, {
      full: call.flags.full,
      ...(call.flags['accept-window'] && { accept_window: true }),
    });
    const row = await whenDone(call, client, begun, ['full', 'increment']);
    if (call.terminal.format !== 'table') printTree(call.terminal, row);
    if (row.last_error !== '')
      throw new Failure(
        2,
        `The backup failed: ${row.last_error}\nThe server keeps retrying. "${call.program} operator dr backup status" shows the result.`,
      );
    const reached = call.flags.full ? row.last_full : row.last_backup;
    if (!(Date.parse(reached) >= Date.parse(begun.running?.started ?? reached))) {
      throw new Failure(2, 'The backup was interrupted. Run it again.');
    }
    for (const { message, remedy } of row.recovery_window?.warnings ?? [])
      call.terminal.warn(`WARNING: ${message} ${remedy}`);
    if (row.retention_warning) call.terminal.warn(`WARNING: ${row.retention_warning}`);
    if (call.terminal.format === 'table')
      call.terminal.output(`Success! ${row.url} has every write up to ${row.last_backup}.`);
  },
});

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

export const backupList = command({
  name: 'operator dr backup list',
  synopsis: 'Lists backup files and the recovery window',
  help: `
Usage: {program} operator dr backup list [options] [NAME] [K=V...]

  Lists the files at the destination. On a new server, use -from:

      $ {program} operator dr backup list
      $ {program} operator dr backup list -from=s3://backups/prod
`,
  flags: { ...fromFlag, increments: { kind: 'bool', usage: 'Also list incremental backups.' } },
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const source = await sourceIn(call, client, call.flags.from);
    const found = await requestDrData<BackupFiles>(
      patiently(client),
      'Error listing the backup',
      'backup/files',
      source,
    );
    if (call.terminal.format !== 'table') return printTree(call.terminal, found);
    const { url, files, windows, gaps = [] } = found;
    if (files.length === 0) throw new Failure(2, `${url} contains no backup with this file_prefix.`);
    const rows = files
      .filter(({ kind }) => kind === 'full' || call.flags.increments)
      .map(({ time, kind, bytes, name }) => [time, kind, byteSize(bytes), name]);
    const isShared = new Set(files.map(({ lineage }) => lineage)).size > 1;
    const whose = (lineage: string) => (isShared && lineage ? ` (lineage ${lineage})` : '');
    const lines = windows.map(
      ({ from, to, lineage }) =>
        `Recovery window${whose(lineage)}: ${from === to ? from : `${from} to ${to}`}.`,
    );
    const increments = files.filter(({ kind }) => kind === 'increment').length;
    call.terminal.output(
      [
        table([['Time', 'Kind', 'Size', 'File'], ...rows]),
        '',
        `Incremental backups: ${increments}`,
        ...lines,
      ].join('\n'),
    );
    for (const { lineage, message } of gaps) call.terminal.warn(`WARNING${whose(lineage)}: ${message}`);
    const earlier = files.filter((file) => file.earlier_version).length;
    if (earlier > 0)
      call.terminal.warn(
        `Files that were overwritten or deleted, and are listed by an earlier version: ${earlier}`,
      );
    const cutOff = files.filter(({ restorable }) => !restorable).length;
    if (cutOff > 0) call.terminal.warn(`Files that cannot be restored: ${cutOff}`);
    return 0;
  },
});

export const backupStatus = command({
  name: 'operator dr backup status',
  synopsis: 'Shows the status of backups and restore tests',
  help: `
Usage: {program} operator dr backup status [options]

  Reads each destination and shows its current contents. The exit code is 2 if
  a destination is unreadable or is missing the latest files, or if the last
  backup or restore test failed.

  Run it on the primary. "Complete until" is the recovery point of the backup
  (RPO), and "Last restore test" is the last one that passed. "Recoverable
  from" is the start of the recovery window. A WARNING, which does not change
  the exit code, shows a window that has shrunk, nodes that cannot read the
  files, or a rekey that is not backed up.

  On a DR secondary, with -dr-token, it shows whether the nodes of that
  cluster can read the files.

      $ {program} operator dr backup status
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const status = await statusOf(await withOperationToken(await call.connect(), call));
    const { backups } = status;
    printResult(call.terminal, status, backups.map(rowText).join('\n\n') || noBackups(call));
    return backups.some(({ last_error, proof }) => last_error !== '' || proof?.passed === false) ? 2 : 0;
  },
});

function windowRows({ from, from_any_node, from_current_keys, nodes, warnings }: RecoveryWindow): string[][] {
  return [
    ['Recoverable from', from || 'none'],
    ...(nodes.length > 0 ? [['On any node, from', from_any_node || 'none']] : []),
    ...(from_current_keys === from ? [] : [['Current keys from', from_current_keys || 'none']]),
    ...nodes.map(({ node, access }) => ['Node', `${node} ${NODE_ACCESS_TEXT[access]}`]),
    ...warnings.map(({ message, remedy }) => ['WARNING', `${message} ${remedy}`]),
  ];
}

function rowText(row: BackupRow): string {
  const { running, proof } = row;
  if (row.of_original)
    return columns([
      ['Backup', row.name],
      ['Destination', row.url],
      ['Not running', OF_ORIGINAL_TEXT],
    ]);
  const isUnknown = row.destination_state === 'unknown';
  const held = (text: string, none: string) => (isUnknown ? 'unknown' : text || none);
  return columns([
    ['Backup', row.name],
    ['Destination', row.url],
    ['Complete until', held(row.last_backup, 'no backup')],
    ['Last full backup', held(row.last_full, 'none')],
    ['Next full backup', row.next_full],
    ['Last restore test', row.last_verified || 'never'],
    ['Files', held(row.files === 0 ? '' : `${row.files} (${byteSize(row.bytes)})`, 'none')],
    ...row.windows.map(({ from, to }) => ['Restores', from === to ? from : `${from} to ${to}`]),
    ...(row.recovery_window ? windowRows(row.recovery_window) : []),
    ...row.gaps.map(({ message }) => ['Gap', message]),
    ...(row.retention_warning ? [['Retention', row.retention_warning]] : []),
    ...(running === null ? [] : [['Running', `${running.task}, ${running.percent}%`]]),
    ...(row.last_error === '' ? [] : [['BACKUP FAILED', row.last_error]]),
    ...(proof?.passed === false ? [['RESTORE TEST FAILED', proof.error]] : []),
  ]);
}
