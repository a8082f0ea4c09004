/** The files of a restore plan, as a restore unlocks and reads them (`unlock.ts`). */
import { Refusal } from '../base/refusal.ts';
import type { ArchiveFile } from '../storage/archive/archive.ts';
import type { BackupDeps } from './deps.ts';
import { Fetcher } from './fetch.ts';
import { type BackupFile, lineageOf } from './file-name.ts';
import { fillLedger, type PlanSource, withFileName } from './fill.ts';
import { type Lock, lockOf } from './lock.ts';
import type { RestoreFiles } from './unlock.ts';

/** `progress` receives the bytes that were read so far, and undefined at the end. */
export async function planFiles(
  deps: BackupDeps,
  source: PlanSource,
  progress: (bytes: number | undefined) => void,
): Promise<RestoreFiles> {
  const { destination, plan } = source;
  const files = [plan.full, ...plan.incrementals];
  const kept = new Map<BackupFile, ArchiveFile>();
  const named = (file: BackupFile) => (error: unknown) => {
    if (error instanceof Refusal && error.status === 400) source.onRead?.(file, error.message);
    throw withFileName(error, file, files[files.indexOf(file) - 1]);
  };
  const lockOfFile = async (file: BackupFile) => {
    using fetcher = new Fetcher(deps, destination, []);
    const stored = fetcher.open(file);
    return await lockOf(stored)
      .catch(named(file))
      .finally(() => stored.close?.());
  };
  const locks: Lock[] = [];
  if (plan.full.lineage !== lineageOf(deps.barrier)) {
    // The keys may have changed within the last file, before or after the restored time.
    for (const lock of await Promise.all(files.slice(-2).map(lockOfFile))) if (lock) locks.unshift(lock);
    // After a rollback, the files of an earlier release continue an encrypted one.
    const ofFull = locks.length === 0 && files.length > 2 && (await lockOfFile(plan.full));
    if (ofFull) locks.push(ofFull);
  }
  const isLater = ({ config: { time = 0 } }: Lock) => Number(time > plan.restoredTo);
  return {
    locks: locks.sort((a, b) => isLater(a) - isLater(b)),
    async keepAll(keep) {
      using fetcher = new Fetcher(deps, destination, files, progress);
      try {
        for (const file of files) kept.set(file, await keep(fetcher.open(file)).catch(named(file)));
      } finally {
        progress(undefined);
      }
    },
    fill: (staged, mac) =>
      fillLedger(deps, { ...source, mac, ...(kept.size > 0 && { kept }) }, staged, progress).finally(() =>
        progress(undefined),
      ),
  };
}
