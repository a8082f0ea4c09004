/** A directory for backups that this server can write to, for clients to propose. Nothing is created. */
import { accessSync, constants } from 'node:fs';
import { resolve } from 'node:path';
import type { StorageConfig } from '../config/storage-stanza.ts';

/** The Debian package creates it, and its unit allows writing there. */
const PACKAGED = '/var/backups/holdfast';

export function suggestedDirectory(storage: StorageConfig): string {
  try {
    accessSync(PACKAGED, constants.W_OK);
    return PACKAGED;
  } catch {
    // In a container, only the storage path is known to be a volume.
    return storage.kind === 'embedded'
      ? resolve(storage.path, 'backups')
      : resolve(process.env['HOME'] ?? '', 'holdfast-backups');
  }
}
