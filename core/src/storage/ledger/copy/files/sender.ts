/**
 * The sending side of a file-level copy of a generation (one complete copy of the embedded store's data).
 *
 * - The files only grow, so a hard link and a length keep their state while commits go on, even if the generation is dropped.
 * - One piece is in memory at a time, and a link is removed once its file is read and no rewind can reach it.
 */
import { type Bytes, EMPTY, toHex } from '../../../../base/bytes.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { FileSource, GenerationFolder, VolumeFile } from '../../../engine/volume.ts';
import { EXPORTS_FOLDER } from '../../folder/generation-store.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import type { PagedIndex } from '../../pages/paged-index.ts';
import type { StateMachine } from '../../state-machine.ts';
import { PIECE_BYTES_MAX, type ResumableExport } from '../by-files.ts';

type Links = {
  readonly sources: readonly FileSource[];
  /** Whether the copy is aborted when clients need the disk space. Its hard links keep replaced files on the disk. */
  readonly endsOnFullDisk: boolean;
  /** How far the reader may rewind. */
  readonly rewindBytes: number;
};

const EXPORTS_POLL_MS = 1000;

/**
 * Starts a file-level export. `link` links the files of the copy into the new folder `path`. No file of the Merkle index changes
 * meanwhile.
 */
export async function exportFiles<Linked extends Links>(
  machine: StateMachine<IndexPages>,
  link: (folder: GenerationFolder, path: string, pages: PagedIndex) => Promise<Linked>,
): Promise<Linked & ResumableExport> {
  const { generation } = machine.content.rows;
  const { pages, folders } = machine.index;
  const path = `${EXPORTS_FOLDER}/${toHex(machine.env.entropy.bytes(8))}`;
  try {
    await folders.volume.makeFolder(path);
    return await pages.exclusively(async () => {
      if (pages.isClosed || !folders.isOpen(generation)) throw new Fault('the ledger is closed');
      const folder = folders.of(generation);
      const linked = await link(folder, path, pages);
      return { ...linked, ...readerOf(folder, path, linked) };
    });
  } catch (error) {
    await folders.volume.remove(path);
    throw error;
  }
}

/** Resolves when the copies that are under way have ended. */
export async function awaitExports({ index, env }: StateMachine<IndexPages>): Promise<void> {
  const { volume } = index.folders;
  const begun = await volume.list(EXPORTS_FOLDER);
  while ((await volume.list(EXPORTS_FOLDER)).some((name) => begun.includes(name))) {
    if (env.timers?.sleep === undefined) throw new Fault('a file copy keeps links to the old files');
    await env.timers.sleep(EXPORTS_POLL_MS);
  }
}

function readerOf(folder: GenerationFolder, path: string, links: Links): ResumableExport {
  const { volume } = folder;
  const { sources, endsOnFullDisk, rewindBytes } = links;
  let total = 0;
  // Those before `first` are removed, and `current` is being read.
  const held = sources
    .filter(({ bytes }) => bytes > 0)
    .map((source) => {
      total += source.bytes;
      return { source, start: total - source.bytes, end: total };
    });
  let [first, current, position] = [0, 0, 0];
  let file: VolumeFile | undefined;
  let buffer = EMPTY;

  async function read(source: FileSource, offset: number, length: number): Promise<Bytes> {
    if ('memory' in source) return source.memory.subarray(offset, offset + length);
    file ??= await volume.open(source.link);
    if (buffer.length < length) buffer = new Uint8Array(length);
    const piece = await file?.read(offset, length, buffer);
    if (piece?.length !== length) throw new Fault(`the storage file ${source.link} is missing or too short`);
    return piece;
  }

  async function moveTo(index: number): Promise<void> {
    const open = file;
    [file, current] = [undefined, index];
    await open?.close();
  }

  return {
    files: sources.map(({ name, bytes }) => ({ name, bytes })),
    async next(bytesMax: number = PIECE_BYTES_MAX) {
      if (endsOnFullDisk && current < held.length && !(await folder.hasFreeSpace(0)))
        throw new Fault('the disk is too full to keep a checkpoint');
      const { source, start = 0, end = 0 } = held[current] ?? {};
      if (source === undefined) return EMPTY;
      const piece = await read(source, position - start, Math.min(bytesMax, end - position));
      position += piece.length;
      if (position === end) await moveTo(current + 1);
      for (let old = held[first]; old && old.end <= position - rewindBytes; old = held[++first])
        if ('link' in old.source) await volume.remove(old.source.link);
      return piece;
    },
    async rewind(offset) {
      if (offset > position || offset < (held[first]?.start ?? Number.POSITIVE_INFINITY)) return false;
      position = offset;
      await moveTo(held.filter(({ end }) => end <= offset).length);
      return true;
    },
    async release() {
      held.length = 0;
      await moveTo(0);
      await volume.remove(path);
    },
  };
}
