/** A local folder as the destination of a backup. A file gets its final name only when it is complete and synced. */

import { createReadStream } from 'node:fs';
import { open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Content, Destination, StoredFile } from '@holdfast/core/backup/deps';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Outage } from '@holdfast/core/base/outage';
import { Fault } from '@holdfast/core/base/refusal';
import { isInsideAny, resolveExistingPart } from '../audit/target.ts';
import { syncPath } from '../process/durable-file.ts';
import { makeFolder } from '../process/make-folder.ts';
import { isOverQuota, QUOTA_EXCEEDED } from '../process/quota-error.ts';
import { writeInBatches } from '../snapshot/batches.ts';

const PARTIAL = '.holdfast-partial';
/** A partial file that was not written for this long was left by a crash. */
const ABANDONED_MS = 3_600_000;
/** One sync of a whole large file would hold up the syncs of the writers on the same disk. */
const UNSYNCED_BYTES_MAX = 8 * 1024 * 1024;
const STATS_AT_ONCE = 32;
const READ_BYTES = 1024 * 1024;
const SILENCE_MS_MAX = 120_000;

/** Returns the destination for the folder `path`. Throws Fault if it is inside one of the `forbidden` folders. */
export async function folderDestination(
  path: string,
  forbidden: readonly string[],
  signal: Signal,
): Promise<Destination> {
  const folder = await resolveExistingPart(resolve(path));
  if (await isInsideAny(folder, forbidden)) {
    throw new Fault("the directory is inside the server's own storage; choose another disk");
  }
  return {
    // File system calls share four threads with the storage.
    parallel: 2,
    list: async (prefix, after) => ({ files: await list(folder, prefix, after), isTruncated: false }),
    async put(name, content) {
      await makeFolder(folder, 0o700);
      const partial = join(folder, name + PARTIAL);
      try {
        await write(partial, content, signal);
        await rename(partial, join(folder, name));
      } catch (error) {
        throw isOverQuota(error) ? new Fault(`could not write ${partial}: ${QUOTA_EXCEEDED}`, error) : error;
      } finally {
        await rm(partial, { force: true });
      }
      await syncPath(folder);
    },
    get: ({ name, bytes }) => read(join(folder, name), bytes),
    delete: (name) => rm(join(folder, name), { force: true }),
  };
}

/** A network disk that hangs never fails a read by itself. */
async function* read(path: string, listedBytes: number): AsyncGenerator<Bytes> {
  const stream = createReadStream(path, { highWaterMark: Math.min(READ_BYTES, listedBytes + 1024) });
  const pieces = stream[Symbol.asyncIterator]();
  try {
    for (;;) {
      const late = Promise.withResolvers<never>();
      const silent = () =>
        late.reject(new Outage(`the disk has not responded for ${SILENCE_MS_MAX / 1000} s`));
      const timer = setTimeout(silent, SILENCE_MS_MAX);
      const next = await Promise.race([pieces.next(), late.promise]).finally(() => clearTimeout(timer));
      if (next.done) return;
      yield next.value;
    }
  } finally {
    stream.destroy();
  }
}

async function write(path: string, content: Content, signal: Signal): Promise<void> {
  await using file = await open(path, 'wx', 0o600);
  let unsynced = 0;
  for await (const bytes of writeInBatches(file, content.bytes)) {
    if (signal.aborted) throw signal.reason;
    unsynced += bytes;
    if (unsynced < UNSYNCED_BYTES_MAX) continue;
    await file.datasync();
    unsynced = 0;
  }
  await file.sync();
}

async function list(folder: string, prefix: string, after: string): Promise<readonly StoredFile[]> {
  const names = ((await readdir(folder).catch(unlessAbsent)) ?? []).filter(
    (name) => name.startsWith(prefix) && name > after,
  );
  const files: StoredFile[] = [];
  const inspectFile = async (name: string) => {
    const stats = await stat(join(folder, name)).catch(unlessAbsent);
    if (stats?.isFile() !== true) return;
    if (!name.endsWith(PARTIAL)) files.push({ name, bytes: stats.size });
    // Delete an abandoned partial file. Errors are ignored, because a restore may read from a read-only folder.
    else if (Date.now() - stats.mtimeMs > ABANDONED_MS) await rm(join(folder, name)).catch(() => undefined);
  };
  for (let at = 0; at < names.length; at += STATS_AT_ONCE) {
    await Promise.all(names.slice(at, at + STATS_AT_ONCE).map(inspectFile));
  }
  return files.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function unlessAbsent(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}
