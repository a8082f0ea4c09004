/** Checks of `operator diagnose` for the storage directory: permissions and free space. */
import { access, constants, lstat, mkdtemp, readdir, readlink, rmdir, stat, statfs } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { exists } from '../raft/member/directory.ts';
import { STORE_FOLDERS } from '../storage/embedded.ts';
import { sizesFor } from '../storage/free-space.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import type { Check } from './check.ts';

const MIB = 1024 * 1024;
/** Vault's thresholds for a warning. */
const FREE_BYTES_MIN = 1024 * MIB;
const FREE_PART_MIN = 0.05;

/** Rejects unless `path` can be written, or created with its parents. */
export async function mustBeWritable(path: string, kind: 'file' | 'directory'): Promise<void> {
  try {
    const nearest = await nearestExisting(path);
    // Opening a file creates the target of a symbolic link, but not its directory.
    if (kind === 'file' && nearest === path && !(await exists(path)))
      return await mustAcceptNewFiles(dirname(resolve(dirname(path), await readlink(path))));
    const needed = nearest === path ? kind : 'directory';
    if ((await stat(nearest)).isDirectory() !== (needed === 'directory'))
      throw new Fault(`${nearest} is not a ${needed}`);
    await (nearest === path ? access(path, constants.W_OK) : mustAcceptNewFiles(nearest));
  } catch (error) {
    throw new Fault(`cannot write ${path}: ${messageOf(error)}`);
  }
}

export async function checkPermissions(check: Check, path: string): Promise<void> {
  await mustBeWritable(path, 'directory');
  if (!(await exists(path))) return check.warn(`${path} does not exist: a start creates it, without data`);
  const folder = await stat(path);
  if ((folder.mode & 0o002) !== 0)
    check.warn(`every user of this machine can write to ${path}: chmod 700 it`);
  if (process.getuid?.() === 0 && folder.uid !== 0)
    check.warn(`${path} belongs to user ${folder.uid}: run this command as that user to check permissions`);
  for (const name of [...STORE_FOLDERS, MEMBER_FOLDER]) await mustBeUsable(join(path, name));
}

export async function checkDisk(check: Check, path: string): Promise<void> {
  const { blocks, bavail, bsize } = await statfs(await nearestExisting(path));
  if (blocks === 0) return check.skip('the file system does not report its size');
  const [size, free] = [blocks * bsize, bavail * bsize];
  const usage = `${Math.floor(free / MIB)} of ${Math.floor(size / MIB)} MiB free`;
  if (free < sizesFor(size).reserve) check.fail(`${usage}: the server refuses writes`);
  else if (free < Math.max(FREE_BYTES_MIN, size * FREE_PART_MIN)) check.warn(`only ${usage}`);
  else check.note(usage);
}

/** Rejects if the file system accepts no new files, which permissions do not show. */
async function mustAcceptNewFiles(folder: string): Promise<void> {
  await rmdir(await mkdtemp(join(folder, '.holdfast-diagnose-')));
}

/** A symbolic link counts even if its target is missing. */
async function nearestExisting(path: string): Promise<string> {
  return (await lstat(path).catch(() => exists(path))) ? path : nearestExisting(dirname(resolve(path)));
}

/** Rejects if the server's user cannot open a file, as after a start as root. The running server may delete files meanwhile. */
async function mustBeUsable(path: string, isFolder = true): Promise<void> {
  try {
    await access(path, constants.R_OK | constants.W_OK);
    for (const entry of isFolder ? await readdir(path, { withFileTypes: true }) : [])
      await mustBeUsable(join(path, entry.name), entry.isDirectory());
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}
