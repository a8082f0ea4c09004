/** Chooses a directory for backups that this server can write to, which clients offer as the default. Nothing is created. */
import { accessSync, constants, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { StorageConfig } from '../config/storage-stanza.ts';

/** The Debian package creates it, and its unit allows writing there. */
const PACKAGED = '/var/backups/holdfast';

export function suggestedDirectory(storage: StorageConfig): string {
  if (isWritable(PACKAGED)) return PACKAGED;
  if (storage.kind !== 'embedded') return resolve(process.env['HOME'] ?? '', 'holdfast-backups');
  // Beside the data, backups outlast a wipe of the node. But in a container only the storage path may be a volume.
  const data = resolve(storage.path);
  const device = (path: string) => statSync(path, { throwIfNoEntry: false })?.dev;
  const parent = dirname(data);
  const isBeside = isWritable(parent) && (device(data) ?? device(parent)) === device(parent);
  return isBeside ? `${data}-backups` : resolve(data, 'backups');
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
