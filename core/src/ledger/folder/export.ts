/**
 * Takes a checkpoint of the current generation for a file copy. Between two commits, the files of the `data/` table are linked and
 * a checkpoint of the index begins, so both are exactly at one head. Commits go on while the index pages are written.
 *
 * Only that table and the index are read here. Neither ever holds an entry of `own/`, which is in the WAL and a table of its own.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, toHex } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import type { FileSize, GenerationFolder, VolumeFile } from '../../storage/volume.ts';
import type { Checkpointer } from '../checkpointer.ts';
import type { Checkpoint, CheckpointFile, FileExport } from '../file-copy.ts';
import type { Journal } from '../journal.ts';
import type { Head } from '../ledger.ts';
import type { PagedClasses } from '../pages/paged-index.ts';
import { REPLICATED_CLASSES } from '../scan.ts';
import { directoryName, pagesName, tableFileName } from './checkpoint-files.ts';
import { EXPORTS_FOLDER } from './generation-store.ts';

/** `link` is the path of a hard link, which is opened when its turn comes. */
type Source = CheckpointFile & ({ readonly link: string } | { readonly memory: Bytes });

const EXPORTS_POLL_MS = 1000;

export async function exportFiles(journal: Journal, checkpointer: Checkpointer): Promise<FileExport> {
  const { pages, rows } = journal.content;
  const folder = journal.engine.folders?.of(rows.generation);
  assert(pages !== undefined && folder !== undefined, 'only the embedded store has files');
  const { volume } = folder;
  const path = `${EXPORTS_FOLDER}/${toHex(journal.env.entropy.bytes(8))}`;
  try {
    await volume.makeFolder(path);
    return await pages.exclusively(async () => {
      const { atCut, classes } = await checkpointer.writeInTurn(pages, () => linkData(journal, folder, path));
      const tables = atCut.files.map(({ name, bytes }) => ({
        name: tableFileName(name),
        bytes,
        link: `${path}/data/${name}`,
      }));
      const sources = [...(await linkIndex(classes, folder, path)), ...tables];
      const entries = classes.shared.pages.count(0, 0) + classes.local.pages.count(0, 0);
      const files = sources.map(({ name, bytes }) => ({ name, bytes }));
      return new FolderExport(folder, path, { head: atCut.head, entries, files }, sources);
    });
  } catch (error) {
    await volume.remove(path);
    throw error;
  }
}

/** Resolves when the file copies that are under way have ended. Their links keep replaced files on the disk. */
export async function awaitExports({ engine, content, env }: Journal): Promise<void> {
  const volume = engine.folders?.of(content.rows.generation).volume;
  if (volume === undefined) return;
  const begun = await volume.list(EXPORTS_FOLDER);
  while ((await volume.list(EXPORTS_FOLDER)).some((name) => begun.includes(name))) {
    if (env.timers?.sleep === undefined) throw new Fault('a file copy keeps links to the old files');
    await env.timers.sleep(EXPORTS_POLL_MS);
  }
}

/** Runs between two commits. */
async function linkData(
  { content }: Journal,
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
): Promise<readonly Source[]> {
  const sources: Source[] = [];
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

class FolderExport implements FileExport {
  readonly checkpoint: Checkpoint;
  readonly #folder: GenerationFolder;
  readonly #path: string;
  /** The last one is being read. */
  readonly #unread: Source[];
  #offset = 0;
  #file: VolumeFile | undefined;
  /** For each piece in turn. */
  #room = EMPTY;

  constructor(folder: GenerationFolder, path: string, checkpoint: Checkpoint, sources: readonly Source[]) {
    this.checkpoint = checkpoint;
    this.#folder = folder;
    this.#path = path;
    this.#unread = sources.filter(({ bytes }) => bytes > 0).reverse();
  }

  async next(bytesMax: number): Promise<Bytes> {
    const source = this.#unread.at(-1);
    if (source === undefined) return EMPTY;
    // The links keep replaced files on the disk. Clients need that room more than a secondary does.
    if (!(await this.#folder.hasRoom(0))) throw new Fault('the disk is too full to keep a checkpoint');
    const piece = await this.#read(source, Math.min(bytesMax, source.bytes - this.#offset));
    this.#offset += piece.length;
    if (this.#offset === source.bytes) await this.#endFile(source);
    return piece;
  }

  async release(): Promise<void> {
    this.#unread.length = 0;
    await this.#closeFile();
    await this.#folder.volume.remove(this.#path);
  }

  async #read(source: Source, length: number): Promise<Bytes> {
    if ('memory' in source) return source.memory.subarray(this.#offset, this.#offset + length);
    this.#file ??= await this.#folder.volume.open(source.link);
    if (this.#room.length < length) this.#room = new Uint8Array(length);
    const piece = await this.#file?.read(this.#offset, length, this.#room);
    if (piece?.length !== length) throw new Fault(`the storage file ${source.link} is missing or too short`);
    return piece;
  }

  async #endFile(source: Source): Promise<void> {
    this.#unread.pop();
    this.#offset = 0;
    await this.#closeFile();
    if ('link' in source) await this.#folder.volume.remove(source.link);
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}
