/** Opens the embedded store in a local folder, and converts a store that an earlier version wrote. */
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { prefixEnd, type StorageEngine } from '@holdfast/core/storage/engine/engine';
import { convertStore, hasOldRows } from '@holdfast/core/storage/ledger/folder/conversion';
import { FolderEngine } from '@holdfast/core/storage/ledger/folder/engine';
import { GENERATIONS_FOLDER } from '@holdfast/core/storage/ledger/folder/generation-store';
import { formatMarker, hasFormatMarker, ROOT_PREFIX } from '@holdfast/core/storage/ledger/folder/root-rows';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { syncPath } from '../process/durable-file.ts';
import { systemClock } from '../process/system-env.ts';
import { openDiskVolume } from './disk-volume.ts';
import { SpareFile } from './free-space.ts';
import { openLevelEngine } from './level.ts';

/**
 * The store's root database, whose lock keeps other processes out. It is a subfolder, so that the node can keep other files
 * beside it.
 */
export const DATABASE_FOLDER = 'db';
export const STORE_FOLDERS: readonly string[] = [DATABASE_FOLDER, GENERATIONS_FOLDER];

export type EmbeddedOptions = {
  /** The name that the engine reports. */
  readonly type: string;
  readonly log: Log;
  /** Called when startup has to wait for a conversion. */
  readonly waiting?: (() => void) | undefined;
};

/** Opens the store, and creates it if it is missing. Throws Fault if another process has it open or it cannot be read. */
export async function openEmbeddedStore(path: string, options: EmbeddedOptions): Promise<FolderEngine> {
  const env = { log: options.log, crypto: nodeCrypto(), clock: systemClock() };
  const folder = join(path, DATABASE_FOLDER);
  const [next, old] = [`${folder}.next`, `${folder}.old`];
  if (isSwapUnfinished(folder)) await finishSwap(next, folder);
  const spare = new SpareFile(folder);
  let root = await openLevelEngine(folder, { ...options, spare });
  try {
    const volume = await openDiskVolume(path, spare);
    const isOld = await hasOldRows(root);
    if (isOld) options.waiting?.();
    await convertStore(root, volume, env);
    if (isOld) {
      // LevelDB would take minutes to delete millions of rows, so a new root replaces this one.
      await spare.release();
      await rm(old, { recursive: true, force: true });
      await copyRoot(root, next, env.crypto.sha256);
      await root.close();
      await rename(folder, old);
      await finishSwap(next, folder);
      root = await openLevelEngine(folder, { ...options, spare });
    }
    await rm(old, { recursive: true, force: true });
    return await FolderEngine.open(root, volume, env);
  } catch (error) {
    await root.close();
    throw error;
  }
}

/** Like `openEmbeddedStore`, for callers without a commit log. Throws Fault for the store of a Raft member. */
export async function openStandaloneStore(path: string, options: EmbeddedOptions): Promise<FolderEngine> {
  const engine = await openEmbeddedStore(path, options);
  if (!engine.isMember) return engine;
  await engine.close();
  throw new Fault(
    'this directory belongs to a member of a Raft cluster: only a server with storage "raft" opens it',
  );
}

/**
 * Opens a store in an earlier version's format as a plain row engine, without converting it. Returns undefined for any other
 * folder.
 */
export async function openUnconverted(path: string, type: string): Promise<StorageEngine | undefined> {
  const folder = join(path, DATABASE_FOLDER);
  if (!existsSync(folder) || existsSync(`${folder}.next`)) return undefined;
  const root = await openLevelEngine(folder, { type });
  let isOld = false;
  try {
    isOld = (await hasOldRows(root)) && !(await hasFormatMarker(root, nodeCrypto().sha256));
    return isOld ? root : undefined;
  } finally {
    if (!isOld) await root.close();
  }
}

/**
 * Whether a conversion stopped between its two renames of the root `folder`. Throws Fault if a server of an earlier version
 * has started since, found no root, and created an empty one.
 */
export function isSwapUnfinished(folder: string): boolean {
  if (!existsSync(`${folder}.next`) || !existsSync(`${folder}.old`)) return false;
  requireAbsent(folder);
  return true;
}

function requireAbsent(folder: string): void {
  if (existsSync(folder))
    throw new Fault(
      `an earlier version created ${folder} while the conversion of the storage was interrupted: move it away, and start again`,
    );
}

async function finishSwap(next: string, folder: string): Promise<void> {
  requireAbsent(folder);
  await rename(next, folder);
  await syncPath(dirname(folder));
}

async function copyRoot(
  root: StorageEngine,
  path: string,
  sha256: Parameters<typeof formatMarker>[0],
): Promise<void> {
  await rm(path, { recursive: true, force: true });
  const rows = await root.range({
    from: ROOT_PREFIX,
    to: prefixEnd(ROOT_PREFIX),
    limit: root.limits.rangeEntriesMax,
  });
  const copy = await openLevelEngine(path, { type: root.type });
  try {
    await copy.commit([...rows, formatMarker(sha256)], await copy.acquire(), 'urgent');
  } finally {
    await copy.close();
  }
}
