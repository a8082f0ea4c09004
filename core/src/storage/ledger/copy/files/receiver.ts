/** Writes the consecutive bytes of a file copy to their targets. Each part is synced while the next arrives. */
import { assert } from '../../../../base/assert.ts';
import type { Bytes } from '../../../../base/bytes.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { GenerationFolders, Volume, VolumeFile } from '../../../engine/volume.ts';
import type { Target } from './file-sets.ts';

const MIB: number = 1024 * 1024;
/** So little is left to sync at the end, and other writers to this disk never wait for more. */
const SYNC_BYTES: number = 16 * MIB;

export async function needRoom(folders: GenerationFolders, whose: string, bytes: number): Promise<void> {
  if (await folders.hasRoom(bytes)) return;
  throw new Fault(
    `${whose} files need ${Math.ceil(bytes / MIB)} MiB, and the disk of ${folders.volume.location} does not have that much free above its reserve`,
  );
}

export class FileReceiver {
  readonly #volume: Volume;
  readonly #folder: string;
  /** The last one is being written. */
  readonly #unwritten: Target[];
  #offset = 0;
  #file: VolumeFile | undefined;
  #unsyncedBytes = 0;
  #syncing: Promise<void> = Promise.resolve();

  constructor(volume: Volume, folder: string, targets: readonly Target[]) {
    this.#volume = volume;
    this.#folder = folder;
    this.#unwritten = targets.toReversed();
  }

  async append(bytes: Bytes): Promise<void> {
    const target = await this.#advance();
    assert(target !== undefined && this.#offset + bytes.length <= target.bytes, 'a piece is within its file');
    if ('directory' in target) target.directory.bytes.set(bytes, this.#offset);
    else await this.#write(await this.#fileAt(target.path), bytes);
    this.#offset += bytes.length;
  }

  /** Resolves when every file is durable. */
  async finish(): Promise<void> {
    assert((await this.#advance()) === undefined, 'every file has arrived');
    await this.#syncing;
  }

  /** After a failure. */
  async abort(): Promise<void> {
    await this.#syncing.catch(() => undefined);
    await this.#file?.close();
    this.#file = undefined;
  }

  /** Ends the files that are complete, empty ones included. Gives the one that takes the next byte. */
  async #advance(): Promise<Target | undefined> {
    for (
      let target = this.#unwritten.at(-1);
      this.#offset === target?.bytes;
      target = this.#unwritten.at(-1)
    ) {
      if ('path' in target) {
        const file = await this.#fileAt(target.path);
        await this.#beginSync(() => file.sync().finally(() => file.close()));
        this.#file = undefined;
      }
      this.#unwritten.pop();
      this.#offset = 0;
    }
    return this.#unwritten.at(-1);
  }

  async #fileAt(path: string): Promise<VolumeFile> {
    this.#file ??= await this.#volume.create(`${this.#folder}/${path}`);
    return this.#file;
  }

  async #write(file: VolumeFile, bytes: Bytes): Promise<void> {
    if (this.#unsyncedBytes > SYNC_BYTES) await this.#beginSync(() => file.sync());
    await file.write(this.#offset, bytes);
    this.#unsyncedBytes += bytes.length;
  }

  /** Waits for the previous sync, so a slow disk slows the copy down. */
  async #beginSync(sync: () => Promise<void>): Promise<void> {
    await this.#syncing;
    this.#unsyncedBytes = 0;
    this.#syncing = sync();
    // The next call hears of a failure.
    this.#syncing.catch(() => undefined);
  }
}
