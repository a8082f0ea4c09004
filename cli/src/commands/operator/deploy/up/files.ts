/** The files that `up` reads and writes. A written file is whole and on disk before anything depends on it. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { decodeText } from '@holdfast/api/text';
import { codeOf, messageOf } from '@holdfast/api/values';
import { LAYOUT, SECRET_FILE_MODE, SECRET_FOLDER_MODE } from '@holdfast/server/deploy/layout';
import { writeAtomically } from '@holdfast/server/deploy/write-file';
import { makeFolderSync } from '@holdfast/server/process/make-folder';
import { Failure } from '../../../../failure.ts';
import { fileCause } from '../../../../input/file-cause.ts';

/** Reads a file of the deployment directory. Undefined only if the file does not exist. */
export function readOptional(folder: string, name: string): string | undefined {
  try {
    return decodeText(readFileSync(join(folder, name)));
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw new Failure(1, `Error reading ${join(folder, name)}: ${fileCause(error)}`);
  }
}

export function readGenerated(folder: string, name: string): string {
  const text = readOptional(folder, name);
  if (text?.trim()) return text;
  throw new Failure(
    1,
    `${join(folder, name)} is missing or empty. Generate the deployment first, or name its directory with -out.`,
  );
}

/** Writes a secret file atomically. The caller holds the lock of `lockDeployment`. */
export function writeSecret(folder: string, name: string, line: string): void {
  const path = join(folder, name);
  try {
    writeAtomically(path, `${line}\n`, { secret: true, locked: true });
  } catch (error) {
    throw new Failure(1, `Error writing ${path}: ${fileCause(error)}`);
  }
}

/**
 * Excludes other runs. SQLite is how Node.js offers a lock of the operating system, which ends with its process and so is never
 * stale. The file stays empty, and is not deleted: two runs could otherwise lock two files of one name.
 */
export function lockDeployment(folder: string): Disposable {
  const path = join(folder, LAYOUT.upLock);
  let database: DatabaseSync | undefined;
  try {
    makeFolderSync(dirname(path), SECRET_FOLDER_MODE);
    if (!existsSync(path)) writeFileSync(path, '', { mode: SECRET_FILE_MODE, flag: 'a' });
    database = new DatabaseSync(path);
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
    return database;
  } catch (error) {
    database?.close();
    if (messageOf(error).includes('is locked'))
      throw new Failure(1, `Another run is bringing up this deployment: ${path} is locked.`);
    throw new Failure(1, `Error locking ${path}: ${fileCause(error)}`);
  }
}
