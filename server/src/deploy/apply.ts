/**
 * Writes the file changes that `deploy generate` has planned. Each file is written atomically, so the next run completes an
 * interrupted one.
 */
import { chmod, readdir, rm, rmdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { ConfigError } from '../config/findings.ts';
import type { Change } from './changes.ts';
import { isSecret, SECRET_FILE_MODE, SECRET_FOLDER_MODE } from './layout.ts';
import { writeAtomically } from './write-file.ts';

/** Applies the changes to `folder`. Throws ConfigError. */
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
    // A concurrent run must not replace a key.
    writeAtomically(target, change.content, { secret, exclusive: secret && change.action === 'create' });
  } else if (change.action === 'protect') {
    await chmod(target, (await stat(target)).isDirectory() ? SECRET_FOLDER_MODE : SECRET_FILE_MODE);
  } else {
    await rm(target);
    if ((await readdir(parent)).length === 0) await rmdir(parent);
  }
}
