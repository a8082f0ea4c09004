/** The storage of a scratch server: beside the server's own data, or among the temporary files where it has a database. */

import { mkdtemp, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { makeFolder } from '../process/make-folder.ts';
import { openEmbeddedStore } from '../storage/embedded.ts';
import { openScratchEngine } from '../storage/level.ts';

export const SCRATCH_FOLDER = 'scratch-servers';

/** The WAL, the index and compaction take room besides the data, and the server's own writes must still find some. */
const ROOM_FACTOR = 3;

const remove = (path: string) => rm(path, { recursive: true, force: true });

export function scratchStorages(storage: StorageConfig, log: Log): BackupEdge['scratch'] {
  let clearing: Promise<void> | undefined;

  async function parentFolder(): Promise<string> {
    if (storage.kind !== 'embedded') return tmpdir();
    const parent = join(storage.path, SCRATCH_FOLDER);
    // A crash may have left a copy behind.
    clearing ??= remove(parent).catch((error: unknown) => {
      clearing = undefined;
      throw error;
    });
    await clearing;
    await makeFolder(parent, 0o700);
    return parent;
  }

  return async (bytes, content = 'ledger') => {
    if (storage.kind === 'memory') {
      const engine = memoryEngine();
      return { engine, discard: () => engine.close() };
    }
    const parent = await parentFolder();
    const { bavail, bsize } = await statfs(parent);
    if (bavail * bsize < ROOM_FACTOR * bytes) {
      throw new Fault(
        `the scratch server needs ${Math.ceil((ROOM_FACTOR * bytes) / 1e6)} MB of free disk in ${parent}`,
      );
    }
    const folder = await mkdtemp(join(parent, 'holdfast-scratch-'));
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
