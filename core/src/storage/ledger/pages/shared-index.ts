/**
 * The last checkpoint of the Merkle index, as other threads read it. A checkpoint is the index as it was last written to page
 * files, and a mark says that a key may have changed since. They get its memory, and the descriptors of its files.
 *
 * Invariant: a key is marked before its commit begins. So the pages are right about a key that is unmarked after the lookup.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { VolumeFile } from '../../engine/volume.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import { Directory } from './directory.ts';
import type { PagedClass } from './page-writer.ts';
import { Pages } from './pages.ts';

type SharedClass = {
  readonly depth: number;
  readonly directory: ArrayBufferLike;
  readonly resident: Bytes;
  readonly descriptor: number;
};

/** Plain data, whose arrays are in shared memory. */
export type SharedIndex = { readonly marks: Bytes } & Readonly<Record<ReplicatedClass, SharedClass>>;

/** Reads a file that another thread has open, and may have closed. */
export type FileReader = (descriptor: number) => Pick<VolumeFile, 'read' | 'readNow'>;

/** Up to a sixteenth of the keys is marked when the next checkpoint begins. */
const MARK_BITS = 18;
const SUPERSEDED = 2 ** MARK_BITS;

/** The keys that may have changed since one checkpoint began, by the first bits of their hashes. */
export class Marks {
  readonly bytes: Bytes;

  constructor(bytes: Bytes = new Uint8Array(new SharedArrayBuffer(SUPERSEDED + 1))) {
    this.bytes = bytes;
  }

  get isSuperseded(): boolean {
    return Atomics.load(this.bytes, SUPERSEDED) === 1;
  }

  mark(keyHash: Bytes): void {
    Atomics.store(this.bytes, markIndexOf(keyHash), 1);
  }

  /** Makes every key count as marked, because these marks are no longer updated. */
  supersede(): void {
    Atomics.store(this.bytes, SUPERSEDED, 1);
  }

  has(keyHash: Bytes): boolean {
    return Atomics.load(this.bytes, markIndexOf(keyHash)) === 1 || this.isSuperseded;
  }
}

/** Describes the pages of one key class for another thread. */
export function sharedClass({ pages, file }: PagedClass): SharedClass {
  const { depth, directory, resident } = pages;
  return { depth, directory: directory.bytes.buffer, resident, descriptor: file.file.descriptor };
}

/** Opens shared pages in another thread. Damage is left to the writer, which finds it again and repairs it. */
export function openShared(
  shared: SharedClass,
  fileOf: FileReader,
  checksum: (bytes: Bytes) => number,
): Pages {
  const directory = new Directory(shared.depth, shared.directory);
  return new Pages(
    { directory, file: fileOf(shared.descriptor), checksum, onDamage: () => undefined },
    shared.resident,
  );
}

function markIndexOf(keyHash: Bytes): number {
  return (
    (((keyHash[0] as number) << 16) | ((keyHash[1] as number) << 8) | (keyHash[2] as number)) >>
    (24 - MARK_BITS)
  );
}
