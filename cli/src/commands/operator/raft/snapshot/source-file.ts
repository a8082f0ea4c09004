/**
 * Opens a snapshot for upload as a regular file, because a restore reads it more than once: for its metadata, for the upload, and
 * again after a redirect.
 */
import { createReadStream } from 'node:fs';
import { mkdtempDisposable, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Client, Query } from '../../../../client/client.ts';
import { type HttpResponse, readResponse } from '../../../../client/transport.ts';
import { Failure } from '../../../../failure.ts';
import type { Host } from '../../../../host.ts';
import { fileCause } from '../../../../input/file-cause.ts';
import { progressOf } from './one-file.ts';

export type SourceFile = AsyncDisposable & { readonly path: string; readonly size: number };

/** Opens a snapshot file. Throws Failure 2. */
export function sourceFile(path: string): Promise<SourceFile> {
  return openSource(path).catch((error: unknown) => {
    if (error instanceof Failure) throw error;
    throw new Failure(2, `Error opening snapshot file: open ${path}: ${fileCause(error)}`);
  });
}

/** Uploads the snapshot file, with progress under `label`. */
export function sendFile(
  host: Host,
  client: Client,
  { path, size }: SourceFile,
  to: { readonly path: string; readonly label: string; readonly query?: Query },
): Promise<HttpResponse> {
  const progress = progressOf(host, to.label, size);
  const open = () => createReadStream(path).on('data', (bytes) => progress.add(bytes.length));
  return client
    .transfer('POST', to.path, { length: size, open }, to.query)
    .then(readResponse)
    .finally(() => progress.end());
}

/** A pipe can be read only once, so it is first copied to a private file. So is the directory of Vault's file storage. */
async function openSource(path: string): Promise<SourceFile> {
  const stats = await stat(path);
  if (stats.isFile()) return { path, size: stats.size, [Symbol.asyncDispose]: async () => undefined };
  const folder = await mkdtempDisposable(join(tmpdir(), 'holdfast-snapshot-'));
  try {
    const copy = join(folder.path, 'snapshot');
    await (stats.isDirectory() ? packInto(copy, path) : writeFile(copy, createReadStream(path)));
    return { path: copy, size: (await stat(copy)).size, [Symbol.asyncDispose]: () => folder.remove() };
  } catch (error) {
    await folder.remove();
    throw error;
  }
}

/** Whether it is a Vault or OpenBao snapshot. */
export async function isForeign({ path }: SourceFile): Promise<boolean> {
  const { readSnapshotMeta, SNAPSHOT_ID } = await import('@holdfast/server/snapshot/open');
  const meta = await readSnapshotMeta(createReadStream(path));
  return meta !== undefined && meta.ID !== SNAPSHOT_ID.own;
}

async function packInto(file: string, directory: string): Promise<void> {
  const { packFileStorage } = await import('@holdfast/server/snapshot/file-storage');
  const packed = await packFileStorage(directory).catch((error: unknown) => {
    throw new Failure(2, `Error reading the storage: ${messageOf(error)}`);
  });
  await writeFile(file, packed.bytes).finally(() => packed.discard());
}
