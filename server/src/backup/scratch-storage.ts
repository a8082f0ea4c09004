/**
 * Storage for scratch servers, the temporary servers of restore tests and drills. It is beside the server's own data, or in the
 * temporary directory if the server uses a database.
 */

import { mkdtemp, readdir, rm, statfs } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { codeOf } from '@holdfast/api/values';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { makeFolder } from '../process/make-folder.ts';
import { openEmbeddedStore } from '../storage/embedded.ts';
import { openScratchEngine } from '../storage/level.ts';

export const SCRATCH_FOLDER = 'scratch-servers';

/**
 * Free space needed, as a multiple of the data. The WAL, the index and compaction need space too, and so do the server's own
 * writes.
 */
const SPACE_FACTOR = 3;

/**
 * Prefixes of folder names. Servers share the temporary directory, so a name includes the host and the process. It includes the
 * start time too, because in a container each start has the same process ID.
 */
const HOST_PREFIX = `holdfast-scratch-${hostname()}+`;
const PROCESS_PREFIX = `${HOST_PREFIX}${process.pid}-${Math.floor(performance.timeOrigin)}-`;

const remove = (path: string) => rm(path, { recursive: true, force: true });

/**
 * Returns a function that creates an empty storage engine for `bytes` of data. With the content `ledger` it is an embedded store,
 * as a server uses, and otherwise a scratch engine. It throws Fault if the disk has too little free space.
 */
export function scratchStorages(storage: StorageConfig, log: Log): BackupEdge['scratch'] {
  return async (bytes, content = 'ledger') => {
    if (storage.kind === 'memory') {
      const engine = memoryEngine();
      return { engine, discard: () => engine.close() };
    }
    const parent = parentOf(storage);
    if (storage.kind === 'embedded') await makeFolder(parent, 0o700);
    const { bavail, bsize } = await statfs(parent);
    if (bavail * bsize < SPACE_FACTOR * bytes) {
      throw new Fault(
        `the scratch server needs ${Math.ceil((SPACE_FACTOR * bytes) / 1e6)} MB of free disk in ${parent}`,
      );
    }
    const folder = await mkdtemp(join(parent, PROCESS_PREFIX));
    try {
      const open = content === 'ledger' ? openEmbeddedStore : openScratchEngine;
      const engine = await open(folder, { type: 'file', log: log.named('backup') });
      return { engine, discard: () => engine.close().finally(() => remove(folder)) };
    } catch (error) {
      await remove(folder);
      throw error;
    }
  };
}

/**
 * Deletes the scratch folders that a crashed process has left. Call it while the storage is open, which guarantees that no other
 * server uses the storage's folder.
 */
export async function clearScratch(storage: StorageConfig, log: Log): Promise<void> {
  if (storage.kind === 'memory') return;
  const parent = parentOf(storage);
  for (const name of await readdir(parent).catch(() => [])) {
    if (name.startsWith(PROCESS_PREFIX) || (storage.kind !== 'embedded' && !isOfEndedProcess(name))) continue;
    await remove(join(parent, name)).catch((error: unknown) =>
      log.write('warn', 'could not remove a scratch folder; the next start retries', {
        reason: String(error),
      }),
    );
  }
}

function parentOf(storage: StorageConfig): string {
  return storage.kind === 'embedded' ? join(storage.path, SCRATCH_FOLDER) : tmpdir();
}

function isOfEndedProcess(name: string): boolean {
  if (!name.startsWith(HOST_PREFIX)) return false;
  const pid = Number.parseInt(name.slice(HOST_PREFIX.length), 10);
  try {
    // Signal 0 only tests whether it exists.
    process.kill(pid, 0);
    return pid === process.pid;
  } catch (error) {
    return codeOf(error) === 'ESRCH';
  }
}
