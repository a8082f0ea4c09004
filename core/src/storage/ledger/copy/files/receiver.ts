/**
 * The receiving side of a file-level copy. It writes the files into the folder of a new generation (a complete copy of the data).
 *
 * - The list of files is untrusted. Nothing is written until the disk is known to have enough free space, and the plan has a
 *   target for every name.
 * - Every file is durable, and has its announced size, before the generation is opened.
 * - A failure leaves nothing of the generation. The store does not list it as current yet, so a start after a crash deletes it
 *   too.
 */
import { assert } from '../../../../base/assert.ts';
import type { Bytes } from '../../../../base/bytes.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { GenerationFolders, Volume, VolumeFile } from '../../../engine/volume.ts';
import { pathOf } from '../../folder/generation-store.ts';
import { bytesOf, type FileStream, type ReceiveOptions } from '../by-files.ts';

/** The destination of a file: a path within the generation's folder, or a buffer of the file's size. */
export type Target = string | Bytes;
export type Sizes = ReadonlyMap<string, number>;

/** The files of one kind of copy. */
export type FileSet<Opened> = {
  /** The sender, for messages. */
  readonly whose: string;
  /** The tables that it includes: `data` has the replicated entries, and `own` the others. Their files keep their names. */
  readonly tables: readonly ('data' | 'own')[];
  /** Decides from the announced names and sizes where each file goes. Calls `refuse` if a file is missing. */
  plan(sizes: Sizes, refuse: (why: string) => never): Plan<Opened>;
};

type Plan<Opened> = {
  /** For a file outside the tables. Undefined if it does not belong to the set. */
  targetOf(name: string): Target | undefined;
  open(): Promise<Opened>;
};

const MIB: number = 1024 * 1024;
/** Sync after this many bytes, so that little is left to sync at the end and other writers to this disk never wait for more. */
const SYNC_BYTES: number = 16 * MIB;
const TABLE_FILE = /^([a-z]+)\/[A-Za-z0-9][A-Za-z0-9-]*(\.[a-z]+)?$/;

/** Writes the files of `stream` as the new generation `generation`, and returns what the plan of `set` opens from them. */
export async function receiveFiles<Opened>(
  folders: GenerationFolders,
  generation: number,
  stream: FileStream,
  receiving: ReceiveOptions,
  set: FileSet<Opened>,
): Promise<Opened> {
  assert(!folders.isOpen(generation), 'a copy becomes a new generation');
  const { files, open } = await accept(folders, stream, set);
  const path = pathOf(generation);
  const writer = new FileWriter(folders.volume, stream, receiving);
  receiving.progress(0, bytesOf(stream));
  try {
    await folders.drop(generation);
    for (const folder of [path, ...set.tables.map((table) => `${path}/${table}`)])
      await folders.volume.makeFolder(folder);
    for (const { target, bytes } of files) {
      if (typeof target === 'string') await writer.write(`${path}/${target}`, bytes);
      else await writer.read(bytes, (piece, offset) => target.set(piece, offset));
    }
    await writer.synced;
    return await open();
  } catch (error) {
    await writer.abort();
    await folders.drop(generation);
    throw error;
  }
}

async function accept<Opened>(folders: GenerationFolders, stream: FileStream, set: FileSet<Opened>) {
  const refuse = (why: string): never => {
    throw new Fault(`${set.whose} list of files is invalid: ${why}`);
  };
  const sizes = new Map(stream.files.map(({ name, bytes }) => [name, bytes]));
  if (sizes.size !== stream.files.length) refuse('a name is repeated');
  if (stream.files.some(({ bytes }) => !Number.isSafeInteger(bytes) || bytes < 0))
    refuse('a size is not allowed');
  // Before the plan, which may allocate memory in proportion to the sizes.
  if (!(await folders.hasFreeSpace(bytesOf(stream))))
    throw new Fault(
      `${set.whose} files need ${Math.ceil(bytesOf(stream) / MIB)} MiB, and the disk of ${folders.volume.location} does not have that much free above its reserve`,
    );
  const { targetOf, open } = set.plan(sizes, refuse);
  const files = stream.files.map(({ name, bytes }) => {
    const isOfTable = set.tables.some((table) => table === TABLE_FILE.exec(name)?.[1]);
    return { bytes, target: isOfTable ? name : (targetOf(name) ?? refuse('a name is not allowed')) };
  });
  return { files, open };
}

/** Writes the files of a stream in order. Each part is synced while the next arrives. */
class FileWriter {
  synced: Promise<void> = Promise.resolve();
  readonly #volume: Volume;
  readonly #stream: FileStream;
  readonly #receiving: ReceiveOptions;
  readonly #bytes: { received: number; unsynced: number; readonly total: number };
  #file: VolumeFile | undefined;

  constructor(volume: Volume, stream: FileStream, receiving: ReceiveOptions) {
    this.#volume = volume;
    this.#stream = stream;
    this.#receiving = receiving;
    this.#bytes = { received: 0, unsynced: 0, total: bytesOf(stream) };
  }

  async read(bytes: number, take: (piece: Bytes, offset: number) => Promise<void> | void): Promise<void> {
    const { progress, signal } = this.#receiving;
    for (let offset = 0; offset < bytes;) {
      if (signal.aborted) throw signal.reason;
      const piece = await this.#stream.next();
      if (piece.length === 0 || offset + piece.length > bytes)
        throw new Fault('a copied file does not have its announced size');
      await take(piece, offset);
      offset += piece.length;
      this.#bytes.received += piece.length;
      progress(this.#bytes.received, this.#bytes.total);
    }
  }

  async write(path: string, bytes: number): Promise<void> {
    const file = await this.#volume.create(path);
    this.#file = file;
    await this.read(bytes, async (piece, offset) => {
      if (this.#bytes.unsynced > SYNC_BYTES) await this.#beginSync(() => file.sync());
      await file.write(offset, piece);
      this.#bytes.unsynced += piece.length;
    });
    await this.#beginSync(() => file.sync().finally(() => file.close()));
    this.#file = undefined;
  }

  async abort(): Promise<void> {
    await this.synced.catch(() => undefined);
    await this.#file?.close();
  }

  /** Waits for the previous sync, so a slow disk slows the copy down. */
  async #beginSync(sync: () => Promise<void>): Promise<void> {
    await this.synced;
    this.#bytes.unsynced = 0;
    this.synced = sync();
    // The next call reports a failure.
    this.synced.catch(() => undefined);
  }
}
