/**
 * The files of an inbox, oldest first. The inbox holds WAL entries that a secondary has received but not yet applied. Only the
 * newest file takes appends. Calls that change the files must not overlap.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { GenerationFolder, VolumeFile } from '../../engine/volume.ts';
import type { EncodedRecord, Head, Position } from '../ledger.ts';
import type { WalEntry } from '../wal/record.ts';
import { encodeBatch, firstIndexOf, lastIndexIn, nameOf, recordsIn } from './format.ts';

/** A file is applied as a whole: enough to share the cost of a commit, and little enough to hold in memory. */
const FILE_BYTES: number = 2 * 1024 * 1024;

/** A summary of consecutive WAL entries that have been checked. */
export type Run = {
  readonly last: Position;
  readonly ops: number;
  /** The primary's head, if it sent one with the last WAL entry. */
  readonly head: Head | undefined;
};

/** An inbox file, identified by the index of its `first` WAL entry. Anything after `last` was never acknowledged. */
export type InboxFile = Run & { readonly first: number; readonly bytes: number };

type FileContent = {
  readonly bytes: number;
  /** Up to the first damage. They can be iterated once. */
  readonly records: Iterable<WalEntry>;
  lastIndex(): number;
};

export class InboxFiles {
  readonly #folder: () => GenerationFolder;
  readonly #checksum = (bytes: Bytes): number => this.#folder().volume.checksum(bytes);
  #files: readonly InboxFile[] = [];
  /** The newest file, while it takes appends. */
  #open: VolumeFile | undefined;

  constructor(folder: () => GenerationFolder) {
    this.#folder = folder;
  }

  get all(): readonly InboxFile[] {
    return this.#files;
  }

  /** The first index of each file on the disk, in order. */
  async stored(): Promise<readonly number[]> {
    const { volume, path } = this.#folder();
    return (await volume.list(path)).flatMap((name) => firstIndexOf(name) ?? []).sort((a, b) => a - b);
  }

  /** Registers a file that was found at startup as the newest. */
  adopt(file: InboxFile): void {
    this.#files = [...this.#files, file];
  }

  /** Resolves when `records` are durable. After a failure the file takes nothing more, since its end may be torn. */
  async append(records: readonly EncodedRecord[], run: Run): Promise<void> {
    const continued = this.#open && this.#files.at(-1);
    const { first, bytes, ops } = continued ?? {
      first: run.last.index + 1 - records.length,
      bytes: 0,
      ops: 0,
    };
    const batch = encodeBatch(records, bytes, this.#checksum);
    try {
      this.#open ??= await this.#folder().volume.create(this.#pathOf(first));
      await this.#open.write(bytes, batch);
      await this.#open.sync();
    } catch (error) {
      await this.endNewest();
      if (continued === undefined) await this.remove(first);
      throw error;
    }
    const file = { ...run, first, bytes: bytes + batch.length, ops: ops + run.ops };
    this.#files = [...this.#files.filter((other) => other !== continued), file];
    if (file.bytes >= FILE_BYTES) await this.endNewest();
  }

  /** The next append begins a file. */
  async endNewest(): Promise<void> {
    const open = this.#open;
    this.#open = undefined;
    await open?.close();
  }

  /** A missing file is empty. */
  async read(first: number): Promise<FileContent> {
    const file = await this.#folder().volume.open(this.#pathOf(first));
    if (file === undefined) return { bytes: 0, records: [], lastIndex: () => 0 };
    try {
      const content = await file.read(0, await file.size());
      return {
        bytes: content.length,
        records: recordsIn(content, this.#checksum),
        lastIndex: () => lastIndexIn(content, this.#checksum),
      };
    } finally {
      await file.close();
    }
  }

  /** A crash may bring the file back. Its WAL entries are then older than the head, or off its chain, and are ignored. */
  async remove(first: number): Promise<void> {
    this.#files = this.#files.filter((file) => file.first !== first);
    await this.#folder().volume.remove(this.#pathOf(first));
  }

  #pathOf(first: number): string {
    return `${this.#folder().path}/${nameOf(first)}`;
  }
}
