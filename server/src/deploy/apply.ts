/** Writes the changes of a plan. Each file appears whole or not at all, so the next run completes an interrupted one. */
import { randomUUID } from 'node:crypto';
import { chmod, link, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { ConfigError } from '../config/place.ts';
import { makeFolder } from '../process/make-folder.ts';
import { syncFolder } from '../raft/member/directory.ts';
import type { Change } from './changes.ts';
import { isSecret, SECRET_FILE_MODE, SECRET_FOLDER_MODE } from './layout.ts';

/** Throws ConfigError. */
export async function applyChanges(folder: string, changes: readonly Change[]): Promise<void> {
  for (const change of changes) {
    const target = join(folder, change.path);
    try {
      await apply(target, change);
    } catch (error) {
      throw new ConfigError([
        `cannot ${change.action} ${target}: ${messageOf(error)}`,
        'The files are incomplete. Remove the cause, and repeat the command.',
      ]);
    }
  }
}

async function apply(target: string, change: Change): Promise<void> {
  const parent = dirname(target);
  if ('content' in change) {
    const secret = isSecret(change.path);
    const temporary = join(parent, `.${randomUUID()}.tmp`);
    await makeFolder(parent, secret ? SECRET_FOLDER_MODE : 0o755);
    try {
      await writeFile(temporary, change.content, {
        mode: secret ? SECRET_FILE_MODE : 0o644,
        flag: 'wx',
        flush: true,
      });
      // A link fails if the target exists, so that a concurrent run cannot replace a key.
      await (secret && change.action === 'create' ? link : rename)(temporary, target);
    } finally {
      await rm(temporary, { force: true });
    }
    if (secret) await syncFolder(parent);
  } else if (change.action === 'protect') {
    await chmod(target, (await stat(target)).isDirectory() ? SECRET_FOLDER_MODE : SECRET_FILE_MODE);
  } else {
    await rm(target);
    if ((await readdir(parent)).length === 0) await rmdir(parent);
  }
}
