/**
 * Shared by the `operator dr backup` commands. They select a configured backup by name, or a destination (a directory or S3
 * bucket) by URL, and then poll the server until its backup or restore test has ended.
 */
import type { BackupRow, BackupStatus, BackupTask } from '@holdfast/api/backup';
import { atMostOne } from '../../../../arguments.ts';
import type { Client } from '../../../../client/client.ts';
import type { BaseCall } from '../../../../command.ts';
import { Failure, hinting } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { keyValues } from '../../../../input/key-values.ts';
import type { Struct } from '../../../../output/tree.ts';
import { pointInTime, TIME_USAGE } from '../../../recover/point-in-time.ts';
import { requestDrData, watch } from '../long-work.ts';

export const fromFlag = flags({
  from: { kind: 'string', usage: 'A directory on the server, or s3://BUCKET/PREFIX, instead of NAME.' },
});

export const timeFlag = flags({
  time: {
    kind: 'string',
    nonEmpty: true,
    usage: `Point in time. The default is the latest backup. ${TIME_USAGE}`,
  },
});

const TASK_LABELS: Readonly<Record<BackupTask, string>> = {
  full: 'Taking a full backup',
  increment: 'Taking an incremental backup',
  verify: 'Running a restore test',
};

const ON_A_SECONDARY =
  'This needs "read" on sys/replication/dr/backup/status. A DR secondary supports only "backup status", with -dr-token. Run the other commands on the primary.';

/**
 * Converts `-time` to RFC 3339 for the API. An invalid one has exit code 2 in these commands, like a time that the server
 * refuses.
 */
export function timeField(text: string): string {
  try {
    return text === '' ? '' : new Date(pointInTime(text)).toISOString();
  } catch (error) {
    throw error instanceof Failure ? new Failure(2, error.message) : error;
  }
}

/**
 * Returns a client for a request that waits for the destination. It has no time limit, since the server fails a request whose
 * destination stops sending, and so it asks for the interim responses that keep a load balancer's connection open.
 */
export function patiently(client: Client, maxRetries = client.settings.transport.maxRetries): Client {
  const transport = { ...client.settings.transport, timeoutMs: Number.POSITIVE_INFINITY, maxRetries };
  return client.with({ transport });
}

export function statusOf(client: Client): Promise<BackupStatus> {
  return requestDrData<BackupStatus>(client, 'Error reading the backups', 'backup/status').catch(
    hinting(/permission denied/, ON_A_SECONDARY),
  );
}

/** Returns the backup's name: the one in `args`, or that of the only backup, or of one that covers `time`. */
export async function backupNameIn(
  call: BaseCall,
  client: Client,
  time = '',
  args = call.args,
): Promise<string> {
  const given = atMostOne(args, '0-1');
  if (given !== '') return given;
  const { backups } = await statusOf(client.forPreflight());
  const names = backups.map(({ name }) => name);
  if (names.length > 1 && time !== '') return nameCovering(call, backups, time);
  if (names.length > 1) throw new Failure(1, `Specify a backup: ${names.join(', ')}`);
  if (names[0] === undefined) throw new Failure(2, noBackups(call));
  return names[0];
}

export function noBackups({ program }: BaseCall): string {
  return `No backup is configured. Create one with "${program} operator dr backup configure".\nOn a new server, use -from with "list" and "restore".`;
}

/** Splits the arguments into names and K=V settings, and adds the fields of the destination `url`. */
export async function splitArguments(
  call: BaseCall,
  url: string,
): Promise<{ names: readonly string[]; fields: Struct }> {
  const late = call.args.find((arg) => /^-./.test(arg));
  if (late !== undefined)
    throw new Failure(1, `Put the option ${late.split('=')[0]} before the other arguments`);
  const isSetting = (arg: string) => /=|^@|^-$/.test(arg);
  const settings = await keyValues(
    call.host.stdin,
    call.args.filter(isSetting),
    'Failed to parse K=V data',
    'settings',
  );
  const given = Object.fromEntries(settings);
  const fields = { ...destinationOf(call, url.trim(), 'aws_access_key_id' in given), ...given };
  return { names: call.args.filter((arg) => !isSetting(arg)), fields };
}

/** Returns the request fields that select a backup or a destination. */
export async function sourceIn(call: BaseCall, client: Client, from: string, time = ''): Promise<Struct> {
  const { names, fields } = await splitArguments(call, from);
  if (names.length === 0 && (fields['path_prefix'] || fields['aws_s3_bucket'])) return fields;
  return { name: await backupNameIn(call, client, time, names), ...fields };
}

/** Waits until none of `tasks` is left, and returns the backup's status row. */
export async function whenDone(
  call: BaseCall,
  client: Client,
  begun: BackupRow,
  tasks: readonly BackupTask[],
): Promise<BackupRow> {
  let row = begun;
  await watch(call.host, async () => {
    const now = (await statusOf(client)).backups.find(({ name }) => name === begun.name);
    if (now === undefined)
      throw new Failure(2, `The backup "${begun.name}" was deleted while the command was running`);
    row = now;
    const running = row.tasks.some((task) => tasks.includes(task)) && row.running;
    return running ? `${TASK_LABELS[running.task]}: ${running.percent}%` : undefined;
  });
  return row;
}

function nameCovering({ terminal }: BaseCall, backups: readonly BackupRow[], time: string): string {
  const moment = Date.parse(time);
  const covers = ({ windows }: BackupRow) =>
    windows.some(({ from, to }) => Date.parse(from) <= moment && moment <= Date.parse(to));
  // A backup will also cover a time after its last file, because the server first backs up the writes since the last incremental
  // backup.
  const willCover = ({ incremental, last_error, last_backup }: BackupRow) =>
    incremental === true && last_error === '' && Date.parse(last_backup) < moment;
  const chosen = backups.find(covers) ?? backups.find(willCover);
  if (chosen === undefined) {
    const lines = backups.map(({ name, windows, last_error, recovery_window }) => {
      const covered = windows.map(({ from, to }) => (from === to ? from : `${from} to ${to}`)).join(', ');
      const loss = recovery_window?.warnings.find(({ kind }) => kind === 'shrunk')?.message;
      return `${name}: ${[covered, last_error, loss].filter(Boolean).join('. ') || 'no files'}`;
    });
    throw new Failure(1, [`No backup covers ${time}. The recovery windows are:`, ...lines].join('\n  '));
  }
  if (terminal.format === 'table') terminal.warn(`Using the backup "${chosen.name}".`);
  return chosen.name;
}

/**
 * Returns the fields of a destination. A bucket's keys come from the AWS CLI's environment variables, so that they appear in no
 * argument, unless the command `hasKeys` among its settings.
 */
function destinationOf({ host: { env } }: BaseCall, url: string, hasKeys: boolean): Struct {
  if (url === '') return {};
  const [, bucket, prefix] = /^s3:\/\/([^/]*)\/?(.*)$/i.exec(url) ?? [];
  if (bucket === undefined) {
    const folder = url.replace(/^file:\/\//i, '');
    if (folder.startsWith('/')) return { storage_type: 'local', path_prefix: folder };
    throw new Failure(1, 'The destination must be an absolute path on the server, or s3://BUCKET/PREFIX');
  }
  return {
    storage_type: 'aws-s3',
    aws_s3_bucket: bucket,
    path_prefix: prefix,
    aws_s3_endpoint: env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || undefined,
    aws_s3_region: env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || undefined,
    ...(!hasKeys &&
      env['AWS_ACCESS_KEY_ID'] && {
        aws_access_key_id: env['AWS_ACCESS_KEY_ID'],
        aws_secret_access_key: env['AWS_SECRET_ACCESS_KEY'],
        aws_session_token: env['AWS_SESSION_TOKEN'] ?? '',
      }),
  };
}
