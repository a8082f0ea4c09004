/** A volume in memory, for tests and the simulation. What is not synced is lost, kept or torn at a crash. */
import { assert } from '../../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, concat, EMPTY } from '../../../base/bytes.ts';
import { crcOf } from '../../../base/crc.ts';
import { Fault } from '../../../base/refusal.ts';
import { NoFreeSpace, type Write } from '../engine.ts';
import { entriesIn, MemoryDisk, memoryEngine } from '../memory.ts';
import { LostFile, type Table, type Volume, type VolumeFile } from '../volume.ts';

/** Says which of `count` cases happens. */
export type Choice = (count: number) => number;

/** `durable` are the bytes as of the last sync, and `unsynced` the writes since. */
type FileContent = {
  bytes: Bytes;
  size: number;
  durable: Bytes;
  unsynced: { offset: number; bytes: Bytes }[];
};
type TableContent = { disk: MemoryDisk; durable: MemoryDisk; unsynced: (readonly Write[])[] };

const SECTOR_BYTES = 512;
/** A linked table is one file with all its rows. */
const ROWS_FILE = 'rows';
const crc32 = crcOf(0xedb88320);

const descriptors: WeakRef<VolumeFile>[] = [];

/** The file of any volume, as another thread would read it. */
export function memoryFileOf(descriptor: number): Pick<VolumeFile, 'read' | 'readNow'> {
  const closed = () => {
    throw new Fault('the file is closed');
  };
  return descriptors[descriptor]?.deref() ?? { readNow: closed, read: async () => closed() };
}

/** The disk state that survives the death of a process. */
export class VolumeDisk {
  readonly files = new Map<string, FileContent>();
  readonly tables = new Map<string, TableContent>();
  readonly folders = new Set<string>();
  /** The engine beside the volume, whose commits are durable. */
  root: MemoryDisk = new MemoryDisk();
  isFull = false;
  /** Writes wait for it. */
  hang: Promise<void> | undefined;

  /** The disk after a power cut. Without `choose`, after the end of a process: all that was written is there. */
  crashed(choose?: Choice): VolumeDisk {
    const after = new VolumeDisk();
    after.root = this.root.clone();
    for (const folder of this.folders) after.folders.add(folder);
    for (const [path, content] of this.files) after.files.set(path, fileOf(surviving(content, choose)));
    for (const [path, { durable, unsynced }] of this.tables) {
      const disk = durable.clone();
      for (const batch of unsynced) if (choose?.(2) !== 0) apply(disk, batch);
      after.tables.set(path, { disk, durable: disk.clone(), unsynced: [] });
    }
    return after;
  }

  /** A view, through which a test may damage the file. */
  bytesOf(path: string): Bytes {
    const content = this.files.get(path);
    assert(content !== undefined, `there is no file ${path}`);
    return content.bytes.subarray(0, content.size);
  }
}

/** `beforeEffect` is awaited before everything that changes the disk, and may throw. */
export function memoryVolume(
  disk: VolumeDisk,
  {
    segmentBytes = 16 * 1024,
    beforeEffect = async () => undefined,
  }: {
    readonly segmentBytes?: number;
    readonly beforeEffect?: () => Promise<void>;
  } = {},
): Volume {
  const grow = async () => {
    await beforeEffect();
    if (disk.hang !== undefined) await disk.hang;
    if (disk.isFull) throw new NoFreeSpace('no space left on device');
  };
  const assertFolder = (path: string) => {
    if (!disk.folders.has(path.slice(0, path.lastIndexOf('/'))))
      throw new Fault(`the folder of ${path} is missing`);
  };
  const opened = (content: FileContent): VolumeFile => {
    let isClosed = false;
    const readNow = (offset: number, length: number, room?: Bytes) => {
      if (isClosed) throw new Fault('the file is closed');
      const bytes = content.bytes.slice(offset, Math.min(content.size, offset + length));
      room?.set(bytes);
      return room?.subarray(0, bytes.length) ?? bytes;
    };
    const file: VolumeFile = {
      descriptor: descriptors.length,
      size: async () => content.size,
      read: async (offset, length, room) => readNow(offset, length, room),
      readNow,
      async write(offset, bytes) {
        await grow();
        put(content, offset, bytes);
        content.unsynced.push({ offset, bytes: bytes.slice() });
      },
      async truncate(length) {
        await beforeEffect();
        content.bytes.fill(0, length);
        content.size = Math.min(length, content.size);
      },
      async sync() {
        await beforeEffect();
        const durable = { bytes: content.durable, size: 0 };
        for (const { offset, bytes } of content.unsynced.splice(0)) put(durable, offset, bytes);
        content.durable = durable.bytes.subarray(0, content.size);
      },
      async close() {
        isClosed = true;
      },
    };
    descriptors.push(new WeakRef(file));
    return file;
  };
  const tableOf = (content: TableContent): Table => {
    const { get, range, limits, close } = bound(content.disk);
    const flush = async () => {
      await grow();
      for (const batch of content.unsynced.splice(0)) apply(content.durable, batch);
    };
    const write: Table['write'] = async (writes) => {
      await grow();
      apply(content.disk, writes);
      content.unsynced.push(writes);
    };
    const link: Table['link'] = async (path) => {
      await grow();
      const file = fileOf(encodeRows(content.disk));
      disk.folders.add(path);
      disk.files.set(`${path}/${ROWS_FILE}`, file);
      return [{ name: ROWS_FILE, bytes: file.size }];
    };
    return { get, range, limits, close, write, link, flush, compact: flush, takes: async () => !disk.isFull };
  };
  const paths = () => [...disk.files.keys(), ...disk.tables.keys(), ...disk.folders];
  return {
    location: 'memory',
    segmentBytes,
    checksum: crc32,
    list: async (folder) =>
      paths()
        .filter((path) => path.startsWith(`${folder}/`) && !path.includes('/', folder.length + 1))
        .map((path) => path.slice(folder.length + 1)),
    async makeFolder(path) {
      await beforeEffect();
      disk.folders.add(path);
    },
    async open(path) {
      const content = disk.files.get(path);
      return content && opened(content);
    },
    async create(path) {
      await grow();
      assertFolder(path);
      const content = fileOf(new Uint8Array(0));
      disk.files.set(path, content);
      return opened(content);
    },
    async replace(path, parts) {
      await grow();
      assertFolder(path);
      disk.files.set(path, fileOf(concat(...parts)));
    },
    async link(from, to) {
      await grow();
      assertFolder(to);
      const content = disk.files.get(from);
      if (content === undefined) throw new Fault(`the storage file ${from} is missing`);
      disk.files.set(to, content);
    },
    async remove(removed) {
      await beforeEffect();
      for (const path of paths().filter((each) => each === removed || each.startsWith(`${removed}/`)))
        for (const all of [disk.files, disk.tables, disk.folders]) all.delete(path);
    },
    async table(path, { create }) {
      const copied = `${path}/${ROWS_FILE}`;
      if ((create || disk.files.has(copied)) && !disk.tables.has(path)) {
        await grow();
        const rows = decodeRows(disk.files.get(copied)?.durable ?? EMPTY);
        disk.files.delete(copied);
        disk.folders.delete(path);
        disk.tables.set(path, { disk: rows, durable: rows.clone(), unsynced: [] });
      }
      const content = disk.tables.get(path);
      if (content === undefined) throw new LostFile(`the storage folder ${path} is missing`);
      return tableOf(content);
    },
  };
}

function bound(disk: MemoryDisk): Pick<Table, 'get' | 'range' | 'limits' | 'close'> {
  const engine = memoryEngine('inmem', disk);
  return {
    limits: engine.limits,
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    close: () => engine.close(),
  };
}

function encodeRows(disk: MemoryDisk): Bytes {
  const out = new BinaryWriter();
  for (const { key, value } of entriesIn(disk.rows, { from: '', limit: disk.rows.size }))
    out.text16(key).bytes32(value);
  return out.finish();
}

function decodeRows(bytes: Bytes): MemoryDisk {
  const disk = new MemoryDisk();
  for (const input = new BinaryReader(bytes); input.left > 0;)
    disk.rows.set(input.text16(), input.bytes32().slice());
  return disk;
}

function fileOf(bytes: Bytes): FileContent {
  return { bytes, size: bytes.length, durable: bytes.slice(), unsynced: [] };
}

/** Each sector of an unsynced write either survives or is lost. */
function surviving(content: FileContent, choose: Choice | undefined): Bytes {
  if (choose === undefined) return content.bytes.slice(0, content.size);
  const after = { bytes: content.durable.slice(), size: content.durable.length };
  for (const { offset, bytes } of content.unsynced) {
    const fate = choose(3);
    for (let at = 0; at < bytes.length && fate > 0;) {
      const end = Math.min(bytes.length, at + SECTOR_BYTES - ((offset + at) % SECTOR_BYTES));
      if (fate === 1 || choose(2) === 0) put(after, offset + at, bytes.subarray(at, end));
      at = end;
    }
  }
  return after.bytes.slice(0, after.size);
}

function put(file: { bytes: Bytes; size: number }, offset: number, bytes: Bytes): void {
  const end = offset + bytes.length;
  if (end > file.bytes.length) {
    const grown = new Uint8Array(Math.max(end, 2 * file.bytes.length));
    grown.set(file.bytes);
    file.bytes = grown;
  }
  file.bytes.set(bytes, offset);
  file.size = Math.max(file.size, end);
}

function apply(disk: MemoryDisk, writes: readonly Write[]): void {
  for (const { key, value } of writes) {
    if (value === undefined) disk.rows.delete(key);
    else disk.rows.set(key, value.slice());
  }
}
