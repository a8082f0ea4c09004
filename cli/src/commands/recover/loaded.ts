/** Loads a backup as of a time beside the live data. Snapshots are managed in the root namespace, whatever -namespace says. */
import {
  isLoadOf,
  type LoadedSnapshotStatus,
  type LoadPoint,
  loadFields,
} from '@holdfast/api/loaded-snapshot';
import { utc } from '@holdfast/api/time';
import type { Client, Query } from '../../client/client.ts';
import type { BaseCall, Call } from '../../command.ts';
import { Failure, hinting, RequestError } from '../../failure.ts';
import { shortDuration } from '../../flags/duration.ts';
import { flags } from '../../flags/flag.ts';
import { mapOf } from '../../output/tree.ts';
import { patiently } from '../operator/dr/backup/client.ts';
import { requestData, requestDrData, watch } from '../operator/dr/long-work.ts';
import { toPlain } from '../operator/dr/responses.ts';
import { pointInTime, TIME_USAGE } from './point-in-time.ts';

export const LOADED_PATH = 'sys/storage/raft/snapshot-load';
const FAILED = 'Error loading the backup';

export const backupFlags = flags({
  time: {
    kind: 'string',
    nonEmpty: true,
    usage: `Use the backups as of this time. ${TIME_USAGE}`,
  },
  backup: { kind: 'string', usage: 'Name of the backup to load. The default is one that covers the time.' },
});

export const sourceFlags = flags({
  ...backupFlags,
  'snapshot-id': { kind: 'string', nonEmpty: true, usage: 'ID of a loaded snapshot, instead of -time.' },
});

export type Source = { readonly id: string } | (LoadPoint & { readonly backup: string });

/** Returns the snapshot ID or point in time that the flags name, if any. */
export function sourceOf({ flags: given }: Call<typeof sourceFlags>): Source | undefined {
  const { time, backup, 'snapshot-id': id } = given;
  if (id === '') return time === '' ? undefined : { time: pointInTime(time), backup };
  if (time !== '' || backup !== '')
    throw new Failure(1, '-snapshot-id cannot be combined with -time or -backup');
  return { id };
}

/** Runs `use` with the ID of a snapshot, and unloads one that was loaded only for this. */
export async function withSnapshot<T>(
  call: BaseCall,
  client: Client,
  source: Source,
  use: (id: string) => Promise<T>,
): Promise<T> {
  if ('id' in source) return use(source.id);
  const { status, isNew } = await loadBackup(call, client, source, source.backup);
  const id = status.snapshot_id;
  if (!isNew) return use(id);
  // Without force, so that a recovery which has begun continues.
  const release = () => unload(call, client, id);
  const result = await orCleanUp(() => use(id), release);
  await release();
  return result;
}

/** Loads the backup as of `point`, and waits until it is ready. A snapshot of that time which is already loaded is reused. */
export async function loadBackup(
  call: BaseCall,
  client: Client,
  point: LoadPoint,
  name: string,
): Promise<{ readonly status: LoadedSnapshotStatus; readonly isNew: boolean }> {
  const root = client.inNamespace('');
  const { time } = point;
  const seconds = Math.floor((Date.now() - time) / 1000);
  const age = seconds < 0 ? '' : ` (${shortDuration(seconds * 1000)} ago)`;
  if (call.terminal.format === 'table') call.terminal.warn(`Loading the backup as of ${utc(time)}${age}.`);
  const found = (await loadedNow(root)).find(
    (one) => isLoadOf(one, point) && ['', one.auto_config_name].includes(name),
  );
  const fields = { ...loadFields(point), name: name || undefined };
  const begun =
    found ??
    (await requestDrData<LoadedSnapshotStatus>(patiently(root), FAILED, 'backup/load', fields).catch(
      hinting(
        /permission denied/,
        'Loading needs sudo in the root namespace. Ask an operator to load this time, and pass its ID in -snapshot-id.',
      ),
    ));
  for (const warning of begun.warnings ?? []) call.terminal.warn(warning);
  const ready = () => whenReady(call, root, begun);
  if (found !== undefined) return { status: await ready(), isNew: false };
  const cancel = () => unload(call, client, begun.snapshot_id, { force: 'true' });
  return { status: await orCleanUp(ready, cancel), isNew: true };
}

async function whenReady(
  call: BaseCall,
  root: Client,
  begun: LoadedSnapshotStatus,
): Promise<LoadedSnapshotStatus> {
  let status = begun;
  await watch(call.host, async () => {
    status = await requestData(root, FAILED, `${LOADED_PATH}/${begun.snapshot_id}`);
    return status.status === 'loading' ? `Loading: ${status.percent}%` : undefined;
  });
  if (status.status !== 'ready') throw new Failure(2, `${FAILED}: ${status.error}`);
  return status;
}

/** Cleans up if `work` fails, and before a signal ends the process. A second signal does not wait. */
async function orCleanUp<T>(work: () => Promise<T>, cleanUp: () => Promise<void>): Promise<T> {
  let ending: Promise<void> | undefined;
  const stopListening = () => process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  const interrupt = (signal: NodeJS.Signals): void => {
    stopListening();
    ending = cleanUp().finally(() => process.kill(process.pid, signal));
  };
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  try {
    return await work();
  } catch (error) {
    ending ??= cleanUp();
    throw error;
  } finally {
    stopListening();
    await ending;
  }
}

async function loadedNow(root: Client): Promise<readonly LoadedSnapshotStatus[]> {
  try {
    const listed = await root.forPreflight().list(LOADED_PATH);
    return toPlain([...mapOf(listed?.data?.get('key_info')).values()]);
  } catch (error) {
    // The token may be allowed to load but not to list. The load reports any other cause.
    if (error instanceof RequestError) return [];
    throw error;
  }
}

async function unload(call: BaseCall, client: Client, id: string, query: Query = {}): Promise<void> {
  try {
    await client.inNamespace('').delete(`${LOADED_PATH}/${id}`, query);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    call.terminal.warn(
      `The snapshot may still be loaded. Run "${call.program} operator raft snapshot unload ${id}".`,
    );
  }
}
