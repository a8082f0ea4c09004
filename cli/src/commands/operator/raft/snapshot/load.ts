/** The commands that load a snapshot beside the live data, and unload it. */

import { OVERRIDES } from '@holdfast/api/overrides';
import { exactly } from '../../../../arguments.ts';
import type { Client } from '../../../../client/client.ts';
import { EMPTY_SECRET, parseSecret, type Secret } from '../../../../client/secret.ts';
import { type Call, command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { keyValues } from '../../../../input/key-values.ts';
import { printSecretOrField } from '../../../../output/print.ts';
import { textOf } from '../../../../output/tree.ts';
import { backupFlags, LOADED_PATH, loadBackup } from '../../../recover/loaded.ts';
import { pointInTime } from '../../../recover/point-in-time.ts';
import { oneFile } from './one-file.ts';
import { sendFile, sourceFile } from './source-file.ts';

const FAILED = 'Error loading the snapshot';

export const snapshotLoad = command({
  name: 'operator raft snapshot load',
  synopsis: 'Loads a snapshot or backup for the recovery of single items',
  help: `
Usage: {program} operator raft snapshot load [options] [FILE | K=V...]

  Loads a snapshot of this cluster beside the live data, which does not change.
  Pass the ID that it prints in -snapshot-id of "read", "list", "kv get",
  "kv list" and "recover". It stays loaded for 72 hours, or until the active
  node changes.

      $ {program} operator raft snapshot load backup.snap

  Load the backups as of a time:

      $ {program} operator raft snapshot load -time="03:12 UTC"

  Load one file of an automated snapshot configuration:

      $ {program} operator raft snapshot load auto_snapshot_config=NAME url=URL
`,
  flags: backupFlags,
  output: ['field', 'format'],
  async run(call) {
    const { time, backup } = call.flags;
    if (time === '' && backup !== '') throw new Failure(1, '-backup requires -time');
    const isAutomated = call.args.some((arg) => /^(?:auto_snapshot_config|url)=/.test(arg));
    const load = time !== '' ? fromBackup : isAutomated ? fromUrl : fromFile;
    const loaded = (await load(call, await call.connect())) ?? EMPTY_SECRET;
    return printSecretOrField(call, loaded);
  },
});

type Load = Call<typeof backupFlags>;

async function fromBackup(call: Load, client: Client): Promise<Secret | undefined> {
  if (call.args.length > 0) throw new Failure(1, 'Specify either -time or a snapshot');
  const { status } = await loadBackup(
    call,
    client,
    { time: pointInTime(call.flags.time) },
    call.flags.backup,
  );
  return { ...EMPTY_SECRET, data: new Map(Object.entries(status)) };
}

async function fromUrl(call: Load, client: Client): Promise<Secret | undefined> {
  const given = await keyValues(call.host.stdin, call.args, 'Failed to parse K=V data', 'settings');
  const [name, url] = [textOf(given.get('auto_snapshot_config')), textOf(given.get('url'))];
  if (name === '' || url === '' || given.size > 2)
    throw new Failure(1, 'Specify exactly auto_snapshot_config=NAME and url=URL');
  return orFail(
    FAILED,
    client.write(`sys/storage/raft/snapshot-auto/snapshot-load/${name}`, { url }, 'POST'),
  );
}

async function fromFile(call: Load, client: Client): Promise<Secret | undefined> {
  await using source = await sourceFile(oneFile(call.args, 'Snapshot file name is required'));
  const sent = sendFile(call.host, client, source, { path: LOADED_PATH, label: 'Loading' });
  return await orFail(
    FAILED,
    sent.then(({ body }) => parseSecret(body)),
  );
}

export const snapshotUnload = command({
  name: 'operator raft snapshot unload',
  synopsis: 'Unloads a loaded snapshot',
  help: `
Usage: {program} operator raft snapshot unload [options] SNAPSHOT_ID

  Frees the disk space of a loaded snapshot. Backups and recovered items are
  not affected.

      $ {program} list sys/storage/raft/snapshot-load
      $ {program} operator raft snapshot unload SNAPSHOT_ID
`,
  flags: { force: { kind: 'bool', usage: OVERRIDES.unload } },
  output: ['format'],
  async run(call) {
    const id = exactly(1, call.args).trim();
    if (!/^[\w-]+$/.test(id)) throw new Failure(1, 'Invalid snapshot ID');
    const client = await call.connect();
    const query = call.flags.force ? { force: 'true' } : {};
    await orFail('Error unloading the snapshot', client.delete(`${LOADED_PATH}/${id}`, query));
    if (call.terminal.format === 'table') call.terminal.output(`Success! Unloaded the snapshot ${id}`);
  },
});
