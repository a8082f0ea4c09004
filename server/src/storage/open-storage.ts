/** Opens the storage that a configuration names. */
import { join } from 'node:path';
import type { Log } from '@holdfast/core/base/env';
import type { StorageEngine } from '@holdfast/core/storage/engine';
import { memoryEngine } from '@holdfast/core/storage/memory';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { openLevelEngine } from './level.ts';

/** The engine has a folder of its own within the storage folder, which has room for other files of this node. */
export const DATABASE_FOLDER = 'db';
/** The files of a Raft member, beside it. */
export const MEMBER_FOLDER = 'raft';

export type StorageOptions = {
  readonly log: Log;
  /** Told when the start has to wait for a database. */
  readonly waiting?: () => void;
  /** Told when a shared storage lacks what this engine wrote: it went back to an older state. */
  readonly lost?: (reason: string) => void;
};

export async function openStorage(storage: StorageConfig, options: StorageOptions): Promise<StorageEngine> {
  switch (storage.kind) {
    case 'memory':
      return memoryEngine(storage.type);
    case 'embedded':
      return openLevelEngine(join(storage.path, DATABASE_FOLDER), { type: storage.type, log: options.log });
    case 'postgresql': {
      // Not a static import: other servers start without loading the driver.
      const { openPostgresqlEngine } = await import('./postgresql/open.ts');
      return openPostgresqlEngine(storage, options);
    }
  }
}
