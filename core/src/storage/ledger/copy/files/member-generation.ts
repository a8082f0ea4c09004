/**
 * The files that a member of a Raft cluster gets: a whole generation (one complete copy of the data) as a restart would find it,
 * with `own/` and the retained WAL. They keep their names (docs/formats/embedded-store.md), and crash recovery opens them. They
 * never leave the cluster.
 */
import type { GenerationFolder, GenerationFolders } from '../../../engine/volume.ts';
import { linkFile } from '../../folder/generation-store.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import type { StateMachine } from '../../state-machine.ts';
import type { FileExport, FileStream, ReceiveOptions } from '../by-files.ts';
import { receiveFiles } from './receiver.ts';
import { exportFiles } from './sender.ts';

const GENERATION_FILE = /^(state|synced|index|wal-\d{8,15}|pages-(shared|local)-\d{1,15})$/;
/** The files of a table that hold its rows. */
const ROWS_FILE = /\.(ldb|log)$/;

/** The size of the files that an export of `folder` would have now. */
export async function generationBytes({ volume, path }: GenerationFolder): Promise<number> {
  let bytes = 0;
  for (const [folder, pattern] of [
    [path, GENERATION_FILE],
    [`${path}/data`, ROWS_FILE],
    [`${path}/own`, ROWS_FILE],
  ] as const) {
    for (const name of await volume.list(folder)) {
      const file = pattern.test(name) ? await volume.open(`${folder}/${name}`) : undefined;
      bytes += (await file?.size().finally(() => file.close())) ?? 0;
    }
  }
  return bytes;
}

/**
 * Exports the current generation without blocking commits. It also works during a repair and on a full disk, because this may be
 * the last store with the data.
 */
export function exportGeneration(machine: StateMachine<IndexPages>): Promise<FileExport> {
  return exportFiles(machine, async (folder, path) => {
    const sources = [...(await folder.linkAll(path))];
    for (const name of await folder.volume.list(folder.path))
      if (name === 'index' || name.startsWith('pages-')) sources.push(await linkFile(folder, name, path));
    return { sources, endsOnFullDisk: false, rewindBytes: 0 };
  });
}

/** Receives the files of another member as the new generation `generation`, and opens it. */
export function importGeneration(
  folders: GenerationFolders,
  generation: number,
  stream: FileStream,
  receiving: ReceiveOptions,
): Promise<void> {
  return receiveFiles(folders, generation, stream, receiving, {
    whose: "the other node's",
    tables: ['data', 'own'],
    plan(sizes, refuse) {
      if (!sizes.has('state') || !sizes.has('synced')) refuse('the checkpoint is missing');
      return {
        targetOf: (name) => (GENERATION_FILE.test(name) ? name : undefined),
        open: () => folders.openCopied(generation),
      };
    },
  });
}
