/**
 * Models the disk after a power cut. Synced data survives. Each unsynced write may survive, be missing, or lack some sectors, in
 * any combination. Directory entries are journaled (ext4, xfs): a completed sync makes every earlier change of names durable, and
 * a prefix of the later ones survives.
 */
import type { Random } from '../fuzz/mutate.ts';
import { type DiskEvent, moveNames, type Trace } from './trace.ts';

const SECTOR_BYTES = 512;

export type Image = {
  /** Files by path below the folder. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The event after which the power was cut. */
  readonly at: number;
  readonly time: number;
};

class FileContent {
  #buffer = Buffer.alloc(4096);
  #size = 0;

  write(offset: number, bytes: Buffer): void {
    const end = offset + bytes.length;
    if (end > this.#buffer.length) {
      const grown = Buffer.alloc(Math.max(end, this.#buffer.length * 2));
      this.#buffer.copy(grown, 0, 0, this.#size);
      this.#buffer = grown;
    }
    bytes.copy(this.#buffer, offset);
    this.#size = Math.max(this.#size, end);
  }

  truncate(size: number): void {
    if (size < this.#size) this.#buffer.fill(0, size, this.#size);
    else this.write(size, Buffer.alloc(0));
    this.#size = size;
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#size);
  }
}

type Written = { readonly offset: number; readonly bytes: Buffer };

/** What is left of one unsynced write: all, nothing, some of its sectors from the front, or any of them. */
function survivors(write: Written, path: string, random: Random): readonly Written[] {
  const { offset, bytes } = write;
  const sectors: Written[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + SECTOR_BYTES - ((offset + at) % SECTOR_BYTES);
    sectors.push({ offset: offset + at, bytes: bytes.subarray(at, end) });
    at = end;
  }
  // LevelDB relies on appended bytes becoming visible in order, and the model grants that for its manifest.
  const chance = random.below(path.includes('MANIFEST') ? 3 : 4);
  if (chance < 2) return chance === 0 ? [] : [write];
  return chance === 2
    ? sectors.slice(0, random.below(sectors.length + 1))
    : sectors.filter(() => random.below(2) === 0);
}

/** For each file the number of events that its last ended sync covers, and the same for names. */
function covered(
  events: readonly DiskEvent[],
  files: number,
): { readonly files: number[]; readonly names: number } {
  const byFile = new Array<number>(files).fill(0);
  let names = 0;
  for (const event of events) {
    if (event.kind !== 'sync') continue;
    names = Math.max(names, event.begun);
    if (event.file !== 'folder') byFile[event.file] = Math.max(byFile[event.file] ?? 0, event.begun);
  }
  return { files: byFile, names };
}

/** Returns one possible image after a power cut right after event `at`. */
export function powerCut({ events: all, paths }: Trace, at: number, random: Random): Image {
  const events = all.slice(0, at + 1);
  const durable = covered(events, paths.length);
  const harshness = (['drop-all', 'keep-all', 'mixed', 'mixed'] as const)[random.below(4)];
  const undecided = events.flatMap(({ kind }, i) =>
    i >= durable.names && (kind === 'create' || kind === 'rename' || kind === 'unlink') ? [i] : [],
  );
  const lastName = undecided[random.below(undecided.length + 1) - 1] ?? durable.names - 1;
  const files = replay(events, lastName, (write, i) => {
    if (i < (durable.files[write.file] ?? 0) || harshness === 'keep-all') return [write];
    return harshness === 'drop-all' ? [] : survivors(write, paths[write.file] ?? '', random);
  });
  return { files, at, time: events.at(-1)?.time ?? 0 };
}

/** The files at the end, when nothing is lost. */
export function withoutCut({ events }: Trace): Image['files'] {
  return replay(events, events.length, (write) => [write]);
}

/** Names change up to the event `lastName`. */
function replay(
  events: readonly DiskEvent[],
  lastName: number,
  kept: (write: Extract<DiskEvent, { kind: 'write' }>, at: number) => readonly Written[],
): Image['files'] {
  const contents: FileContent[] = [];
  const names = new Map<string, number>();
  for (const [i, event] of events.entries()) {
    switch (event.kind) {
      case 'create':
        if (i <= lastName) names.set(event.path, contents.length);
        contents.push(new FileContent());
        break;
      case 'rename':
        if (i <= lastName) moveNames(names, event.from, event.to);
        break;
      case 'unlink':
        if (i <= lastName) names.delete(event.path);
        break;
      case 'write':
        for (const { offset, bytes } of kept(event, i)) contents[event.file]?.write(offset, bytes);
        break;
      case 'truncate':
        contents[event.file]?.truncate(event.size);
        break;
      case 'sync':
        break;
    }
  }
  return new Map([...names].map(([path, file]) => [path, contents[file]?.bytes ?? Buffer.alloc(0)]));
}
