/**
 * Takes a checkpoint of the current generation for a file copy. Between two commits, the files of the `data/` table are linked and
 * a checkpoint of the index begins, so both are exactly at one head. Commits go on while the index pages are written.
 *
 * A DR secondary gets only that table and the index. Neither ever holds an entry of `own/`, which is in the WAL and a table of its own.
 */
import { type Bytes, EMPTY, toHex } from '../../../../base/bytes.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { FileSize, FileSource, GenerationFolder, Volume, VolumeFile } from '../../../engine/volume.ts';
import { EXPORTS_FOLDER, linkFile } from '../../folder/generation-store.ts';
import { REPLICATED_CLASSES } from '../../integrity/scan.ts';
import type { Journal } from '../../journal.ts';
import type { Head } from '../../ledger.ts';
import type { StoreCopy } from '../../member/store.ts';
import type { Checkpointer } from '../../merkle/checkpointer.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import type { PagedClasses, PagedIndex } from '../../pages/paged-index.ts';
import type { CheckpointFile, FileExport } from '../by-files.ts';
import { directoryName, pagesName, tableFileName } from './file-sets.ts';

const EXPORTS_POLL_MS = 1000;

export function exportFiles(journal: Journal<IndexPages>, checkpointer: Checkpointer): Promise<FileExport> {
  return withLinks(journal, async (folder, pages, path) => {
    const { atCut, classes } = await checkpointer.writeInTurn(pages, () => linkData(journal, folder, path));
    const tables = atCut.files.map(({ name, bytes }) => ({
      name: tableFileName(name),
      bytes,
      link: `${path}/data/${name}`,
    }));
    const copy = new LinkedFiles(folder.volume, path, [
      ...(await linkIndex(classes, folder, path)),
      ...tables,
    ]);
    const entries = classes.shared.pages.count(0, 0) + classes.local.pages.count(0, 0);
    return {
      checkpoint: { head: atCut.head, entries, files: copy.files },
      async next(bytesMax) {
        // The links keep replaced files on the disk. Clients need that room more than a secondary does.
        if (!copy.isRead && !(await folder.hasRoom(0)))
          throw new Fault('the disk is too full to keep a checkpoint');
        return copy.next(bytesMax);
      },
      release: () => copy.release(),
    };
  });
}

/** For a member: the last checkpoints and the WAL, as a start would find them. It needs no room, and holds up no commit. */
export function exportGeneration(journal: Journal<IndexPages>): Promise<StoreCopy> {
  return withLinks(journal, async (folder, _, path) => {
    const { volume } = folder;
    const sources = [...(await folder.linkAll(path))];
    for (const name of await volume.list(folder.path))
      if (name === 'index' || name.startsWith('pages-')) sources.push(await linkFile(folder, name, path));
    return new LinkedFiles(volume, path, sources);
  });
}

/** Resolves when the file copies that are under way have ended. Their links keep replaced files on the disk. */
export async function awaitExports({ index, env }: Journal<IndexPages>): Promise<void> {
  const { volume } = index.folders;
  const begun = await volume.list(EXPORTS_FOLDER);
  while ((await volume.list(EXPORTS_FOLDER)).some((name) => begun.includes(name))) {
    if (env.timers?.sleep === undefined) throw new Fault('a file copy keeps links to the old files');
    await env.timers.sleep(EXPORTS_POLL_MS);
  }
}

/** Gives `work` a new folder for its links. No file of the index changes meanwhile. */
async function withLinks<T>(
  journal: Journal<IndexPages>,
  work: (folder: GenerationFolder, pages: PagedIndex, path: string) => Promise<T>,
): Promise<T> {
  const { rows } = journal.content;
  const { pages, folders } = journal.index;
  const path = `${EXPORTS_FOLDER}/${toHex(journal.env.entropy.bytes(8))}`;
  try {
    await folders.volume.makeFolder(path);
    return await pages.exclusively(async () => {
      if (pages.isClosed || !folders.isOpen(rows.generation)) throw new Fault('the ledger is closed');
      return work(folders.of(rows.generation), pages, path);
    });
  } catch (error) {
    await folders.volume.remove(path);
    throw error;
  }
}

/** Runs between two commits. */
async function linkData(
  { content }: Journal<IndexPages>,
  folder: GenerationFolder,
  path: string,
): Promise<{ readonly head: Head; readonly files: readonly FileSize[] }> {
  if (content.damaged || content.repairing)
    throw new Fault('the stored data does not match the latest WAL entry');
  return { head: content.head, files: await folder.linkData(`${path}/data`) };
}

/** A file of pages only grows, and a directory never changes. */
async function linkIndex(
  classes: PagedClasses,
  folder: GenerationFolder,
  path: string,
): Promise<readonly FileSource[]> {
  const sources: FileSource[] = [];
  for (const keyClass of REPLICATED_CLASSES) {
    const { file, pages } = classes[keyClass];
    const { bytes: memory, depth } = pages.directory;
    const link = `${path}/${file.name}`;
    await folder.volume.link(`${folder.path}/${file.name}`, link);
    sources.push({ name: directoryName(keyClass, depth), bytes: memory.length, memory });
    sources.push({ name: pagesName(keyClass), bytes: file.size, link });
  }
  return sources;
}

class LinkedFiles implements StoreCopy {
  readonly files: readonly CheckpointFile[];
  readonly #volume: Volume;
  readonly #path: string;
  /** The last one is being read. */
  readonly #unread: FileSource[];
  #offset = 0;
  #file: VolumeFile | undefined;
  /** For each piece in turn. */
  #room = EMPTY;

  constructor(volume: Volume, path: string, sources: readonly FileSource[]) {
    this.files = sources.map(({ name, bytes }) => ({ name, bytes }));
    this.#volume = volume;
    this.#path = path;
    this.#unread = sources.filter(({ bytes }) => bytes > 0).reverse();
  }

  get isRead(): boolean {
    return this.#unread.length === 0;
  }

  async next(bytesMax: number): Promise<Bytes> {
    const source = this.#unread.at(-1);
    if (source === undefined) return EMPTY;
    const piece = await this.#read(source, Math.min(bytesMax, source.bytes - this.#offset));
    this.#offset += piece.length;
    if (this.#offset === source.bytes) await this.#endFile(source);
    return piece;
  }

  async release(): Promise<void> {
    this.#unread.length = 0;
    await this.#closeFile();
    await this.#volume.remove(this.#path);
  }

  async #read(source: FileSource, length: number): Promise<Bytes> {
    if ('memory' in source) return source.memory.subarray(this.#offset, this.#offset + length);
    this.#file ??= await this.#volume.open(source.link);
    if (this.#room.length < length) this.#room = new Uint8Array(length);
    const piece = await this.#file?.read(this.#offset, length, this.#room);
    if (piece?.length !== length) throw new Fault(`the storage file ${source.link} is missing or too short`);
    return piece;
  }

  async #endFile(source: FileSource): Promise<void> {
    this.#unread.pop();
    this.#offset = 0;
    await this.#closeFile();
    if ('link' in source) await this.#volume.remove(source.link);
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}
