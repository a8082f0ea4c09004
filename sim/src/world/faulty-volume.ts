/** The volume in memory as one process sees it: syncs take time, and reads and writes fail as the knobs of the disk say. */

import type { Bytes } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type { StorageEngine } from '@holdfast/core/storage/engine/engine';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import { memoryVolume, type VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import type { Table, Volume, VolumeFile } from '@holdfast/core/storage/engine/volume';
import { crc32 } from '@holdfast/server/crypto/symmetric';
import { READ_MS_MAX, type SimDisk } from './disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export type FileWrite = { readonly path: string; readonly offset: number; readonly bytes: Bytes };

export type VolumeParts = {
  readonly disk: Pick<SimDisk, 'knobs' | 'commitTime'>;
  readonly content: VolumeDisk;
  readonly process: Process;
  readonly random: Random;
  readonly segmentBytes: number;
  readonly wrote?: (write: FileWrite) => void;
  readonly failed?: () => void;
};

/** A WAL entry with its head row takes about 1 kB, and the Merkle index gets a checkpoint every four segments. */
export const SEGMENT_BYTES = [2048, 4096, 8192, 32_768] as const;

export function flipBitIn(content: VolumeDisk, path: string, random: Random): void {
  const file = content.files.get(path);
  if (file === undefined) return;
  const [at, bit] = [random.below(file.size), 1 << random.below(8)];
  for (const bytes of [file.bytes, file.durable]) if (at < bytes.length) bytes[at] = (bytes[at] ?? 0) ^ bit;
}

export class FaultyVolume {
  readonly volume: Volume;
  /** While a checker reads, nothing fails and no time passes. */
  isInspected = false;
  readonly #parts: VolumeParts;

  constructor(parts: VolumeParts) {
    const { content, segmentBytes } = parts;
    const inner = memoryVolume(content, { segmentBytes, beforeEffect: async () => this.#beforeEffect() });
    this.#parts = parts;
    this.volume = {
      ...inner,
      checksum: crc32,
      open: async (path) => {
        const file = await inner.open(path);
        return file && this.#file(path, file);
      },
      create: async (path) => this.#file(path, await this.synced(() => inner.create(path))),
      replace: (path, content) => this.synced(() => inner.replace(path, content)),
      table: async (path, options) => this.#table(await inner.table(path, options)),
    };
  }

  /** The engine beside the volume. */
  root(): StorageEngine {
    const root = memoryEngine('sim', this.#parts.content.root);
    const commit = root.commit.bind(root);
    root.commit = (...all) => this.synced(() => commit(...all));
    return root;
  }

  /** Runs `effect` after the time of one sync. */
  async synced<T>(effect: () => Promise<T>): Promise<T> {
    await this.#sleep(this.#parts.disk.commitTime());
    return effect();
  }

  #file(path: string, file: VolumeFile): VolumeFile {
    return {
      ...file,
      read: (offset, length) => this.#read(() => file.read(offset, length)),
      readNow: (offset, length) => {
        this.#mayFail(this.#parts.disk.knobs.readFailChance);
        return file.readNow(offset, length);
      },
      write: (offset, bytes) => {
        this.#parts.wrote?.({ path, offset, bytes });
        return file.write(offset, bytes);
      },
      sync: () => this.synced(() => file.sync()),
    };
  }

  #table(table: Table): Table {
    const { disk, random } = this.#parts;
    return {
      ...table,
      get: (key) => this.#read(() => table.get(key)),
      range: (range) => this.#read(() => table.range(range)),
      // The disk may also fill up between this check and the write.
      takes: async () => !disk.knobs.full || random.chance(0.5),
      write: (writes) => this.synced(() => table.write(writes)),
      flush: () => this.synced(() => table.flush()),
    };
  }

  /** A slow read shows what was there at its beginning, and later writes may overtake it. */
  async #read<T>(read: () => Promise<T>): Promise<T> {
    const { disk, random } = this.#parts;
    const found = await read();
    if (!this.isInspected && random.chance(disk.knobs.readDelayChance))
      await this.#sleep(random.between(0, READ_MS_MAX));
    this.#mayFail(disk.knobs.readFailChance);
    return found;
  }

  #beforeEffect(): void {
    const { disk, content } = this.#parts;
    content.isFull = disk.knobs.full;
    this.#mayFail(disk.knobs.failChance);
  }

  #mayFail(chance: number): void {
    if (chance === 0 || this.isInspected || !this.#parts.random.chance(chance)) return;
    this.#parts.failed?.();
    throw new Fault('input/output error');
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#parts.process.after(ms, resolve));
  }
}
