/** Repairs damaged entries from the files of a backup. The ledger checks each value against its hash, so any file may be tried. */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../base/env.ts';
import { paceOf } from '../base/pace.ts';
import { BEGIN_NAME, INCREMENTAL_NAME, type StateSink } from '../storage/archive/archive.ts';
import { readMessages } from '../storage/archive/read.ts';
import type { Entry } from '../storage/engine/engine.ts';
import { entriesOf } from '../storage/ledger/wal/record.ts';
import { type BackupDeps, requireBackupIo } from './deps.ts';
import { Fetcher } from './fetch.ts';
import { ancestryOf, ownFiles } from './history.ts';
import { Listing } from './listing.ts';
import type { Settings } from './settings.ts';

/**
 * Reads from the newest file back to the first full backup that is intact. It skips the files of other histories.
 * Returns how many entries were repaired.
 */
export async function repairFromBackup(
  deps: BackupDeps,
  settings: Settings,
  signal: Signal,
): Promise<number> {
  const { env, barrier } = deps;
  const { ledger } = barrier;
  const pace = paceOf(env);
  const destination = await requireBackupIo(deps).destination(settings, signal);
  const { files } = await new Listing(env, settings.file_prefix).read(destination);
  const newestFirst = ownFiles(files, ancestryOf(barrier)).toReversed();
  using fetcher = new Fetcher(
    deps,
    destination,
    newestFirst.slice(
      0,
      newestFirst.findIndex(({ from }) => !from),
    ),
  );
  let repaired = 0;
  const take = async (entries: readonly Entry[]) => {
    if (signal.aborted) throw signal.reason;
    repaired += await ledger.repairEntries(entries);
    await pace();
  };
  for (const file of newestFirst) {
    if (ledger.integrity.count === 0 || signal.aborted) break;
    const isFull = file.from === undefined;
    const sink: StateSink = {
      begin: isFull ? BEGIN_NAME : INCREMENTAL_NAME,
      entries: take,
      records: (records) => take(records.flatMap(entriesOf)),
      end: async () => undefined,
    };
    try {
      await fetcher
        .openOwn(file)
        .read((state) => readMessages(state, (message) => env.crypto.sha256(message), sink));
      if (isFull) break;
    } catch (error) {
      env.log.named('backup').write('warn', 'could not read a backup file for a repair', {
        file: file.name,
        reason: messageOf(error),
      });
    }
  }
  return repaired;
}
