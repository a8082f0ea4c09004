/**
 * Implements `Volume`, the file system interface of the embedded store, on a local folder. Its sorted key-value tables are
 * LevelDB databases. `spare` is a file that reserves the space to open them on a full disk.
 */
import { open as openDescriptor } from 'node:fs';
import { link, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { codeOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { LostFile, type Table, type Volume, type VolumeFile } from '@holdfast/core/storage/engine/volume';
import { crc32 } from '../crypto/symmetric.ts';
import { syncPath } from '../process/durable-file.ts';
import { DirectReads } from './direct-reads.ts';
import { DiskFile, readError, writeError } from './disk-file.ts';
import { diskBytes, type SpareFile, sizesFor, transientDiskProblem } from './free-space.ts';
import { openLevelTable } from './level.ts';
import { manifestName } from './level-checkpoint.ts';

export async function openDiskVolume(location: string, spare: SpareFile): Promise<Volume> {
  return new DiskVolume(location, sizesFor(await diskBytes(location)).table, spare);
}

class DiskVolume implements Volume {
  readonly location: string;
  readonly segmentBytes: number;
  readonly checksum = crc32;
  readonly #spare: SpareFile;
  readonly #direct = new DirectReads(() => performance.now());

  constructor(location: string, segmentBytes: number, spare: SpareFile) {
    this.location = location;
    this.segmentBytes = segmentBytes;
    this.#spare = spare;
  }

  async list(folder: string): Promise<readonly string[]> {
    return (await this.#unlessMissing(folder, (path) => readdir(path))) ?? [];
  }

  makeFolder(folder: string): Promise<void> {
    return this.#change(folder, async (path) => {
      if ((await mkdir(path, { recursive: true, mode: 0o700 })) === undefined) return;
      for (let parent = folder; parent !== '.'; parent = dirname(parent))
        await syncPath(join(this.location, dirname(parent)));
    });
  }

  open(file: string): Promise<VolumeFile | undefined> {
    return this.#unlessMissing(file, (path) => this.#open(path, 'r+'));
  }

  create(file: string): Promise<VolumeFile> {
    return this.#change(file, async (path) => {
      // Unlink rather than truncate: a reader may still have the earlier file open.
      await rm(path, { force: true });
      const created = await this.#open(path, 'wx+');
      await syncPath(dirname(path)).catch(async (error: unknown) => {
        await created.close();
        throw error;
      });
      return created;
    });
  }

  replace(file: string, parts: readonly Bytes[]): Promise<void> {
    return this.#change(file, async (path) => {
      const next = await this.#open(`${path}.next`, 'w');
      try {
        let offset = 0;
        for (const part of parts) {
          await next.write(offset, part);
          offset += part.length;
        }
        await next.sync();
      } catch (error) {
        await rm(`${path}.next`, { force: true });
        throw error;
      } finally {
        await next.close();
      }
      await rename(`${path}.next`, path);
      await syncPath(dirname(path));
    });
  }

  link(from: string, to: string): Promise<void> {
    return link(join(this.location, from), join(this.location, to));
  }

  remove(name: string): Promise<void> {
    return this.#change(name, (path) => rm(path, { recursive: true, force: true }));
  }

  async table(folder: string, options: Parameters<Volume['table']>[1]): Promise<Table> {
    const path = join(this.location, folder);
    if ((await this.list(folder)).includes('CURRENT')) await manifestName(path);
    else if (!options.create) throw new LostFile(`the storage file ${join(path, 'CURRENT')} is missing`);
    const table = await openLevelTable(path, { ...options, spare: this.#spare }).catch((error: unknown) => {
      const reason = options.create ? transientDiskProblem(error) : undefined;
      throw reason === undefined ? error : new NoFreeSpace(reason);
    });
    return { ...table, link: (to) => table.link(join(this.location, to)) };
  }

  async #open(path: string, flags: string): Promise<VolumeFile> {
    return new DiskFile(await promisify(openDescriptor)(path, flags, 0o600), path, this.#direct);
  }

  async #unlessMissing<T>(name: string, work: (path: string) => Promise<T>): Promise<T | undefined> {
    const path = join(this.location, name);
    try {
      return await work(path);
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw readError(error, path);
    }
  }

  async #change<T>(name: string, work: (path: string) => Promise<T>): Promise<T> {
    const path = join(this.location, name);
    try {
      return await work(path);
    } catch (error) {
      throw writeError(error, path);
    }
  }
}
