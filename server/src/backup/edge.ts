/**
 * Implements `BackupEdge`, the I/O that core needs for backups and drills: local folders, S3 buckets, snapshot archives, scratch
 * storage, and parsing of the HTTP requests that are sent to a drill.
 */

import { accessSync, constants, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import type { Env } from '@holdfast/core/base/env';
import { paceOf, runPaced } from '@holdfast/core/base/pace';
import { badRequest } from '@holdfast/core/base/refusal';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { readTarget } from '../http/path.ts';
import { API_PREFIX, readRequest } from '../http/read-request.ts';
import { unwrapStatic } from '../seal/static/client.ts';
import { archiveFile } from '../snapshot/open.ts';
import { packSnapshot } from '../snapshot/pack.ts';
import { scratchFile } from '../snapshot/scratch-file.ts';
import { STORE_FOLDERS } from '../storage/embedded.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import { folderDestination } from './folder.ts';
import { SCRATCH_FOLDER, scratchStorages } from './scratch-storage.ts';

export function backupEdge(env: Env, storage: StorageConfig): BackupEdge {
  const forbidden =
    storage.kind === 'embedded'
      ? [...STORE_FOLDERS, MEMBER_FOLDER, SCRATCH_FOLDER].map((name) => join(storage.path, name))
      : [];
  return {
    suggestedDirectory: suggestedDirectory(storage),
    async destination(settings, signal, withVersions) {
      if (settings.storage_type === 'local')
        return folderDestination(settings.path_prefix, forbidden, signal);
      // Imported on demand, so that a server without S3 backups does not load the AWS SDK.
      const { Bucket } = await import('./s3/bucket.ts');
      return new Bucket(settings, signal, withVersions);
    },
    pack: (archive) => packSnapshot(archive, storage.kind === 'embedded' ? storage.path : undefined),
    unpack: archiveFile,
    unwrapStatic,
    scratchFile: (bytes) => scratchFile(storage.kind === 'embedded' ? storage.path : undefined, bytes),
    scratch: scratchStorages(storage, env.log),
    async readRequest({ method, target, headers, body }, from) {
      const { path, query } = readTarget(Buffer.from(target).toString('latin1'));
      if (!path.startsWith(API_PREFIX)) throw badRequest(`the path must begin with ${API_PREFIX}`);
      const incoming = {
        method,
        path,
        query,
        headers: Object.fromEntries(
          Object.entries(headers).map(([name, value]) => [name.toLowerCase(), [value]]),
        ),
        body,
        remoteAddress: from?.remoteAddress ?? '127.0.0.1',
        remotePort: from?.remotePort ?? 0,
        clientCertificates: from?.clientCertificates,
        appendedCertificates: from?.appendedCertificates,
        listener: from?.listener ?? { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
      };
      return runPaced(readRequest(incoming, env.entropy), paceOf(env));
    },
  };
}

/** The Debian package creates it, and its unit allows writing there. */
const PACKAGED = '/var/backups/holdfast';

/** Chooses a directory for backups that this server can write to, which clients offer as the default. Nothing is created. */
function suggestedDirectory(storage: StorageConfig): string {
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
