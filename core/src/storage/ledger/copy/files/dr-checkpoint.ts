/**
 * The initial sync of a DR secondary by copying files. The Merkle index of each key class (`shared`, `local`) is a file of pages,
 * plus a directory that locates them. The head is a WAL position with its Merkle roots. The files are sent under these names
 * (docs/formats/frames.md):
 *
 *   directory-<class>-<depth>   the directory of the Merkle index, as it is in memory
 *   pages-<class>               its pages
 *   data/<name>                 a file of the table with the replicated entries
 *
 * - None of them has ever held an unreplicated entry (below `own/`). Those are in the WAL and in a table of their own, and the
 *   secondary begins both empty.
 * - The table is linked, and a checkpoint of the index begins, between the same two commits. So both are exactly at one head.
 */
import { paceOf, runPaced } from '../../../../base/pace.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { FileSource } from '../../../engine/volume.ts';
import type { Content } from '../../content.ts';
import { decodeEpochs, EPOCHS_KEY } from '../../epochs.ts';
import { FEATURE_FOLDERS, type Features, featuresAfter } from '../../features.ts';
import { pagesOf, type Readable } from '../../integrity/scan.ts';
import type { Generations } from '../../layout/generations.ts';
import { Divergence, type Head } from '../../ledger.ts';
import type { Checkpointer } from '../../merkle/checkpointer.ts';
import { REPLICATED_CLASSES, type ReplicatedClass } from '../../merkle/classes.ts';
import type { Generation } from '../../merkle/index-store.ts';
import { ENTRY_BYTES } from '../../merkle/trie.ts';
import { DEPTH_MAX, Directory } from '../../pages/directory.ts';
import { isConsistent } from '../../pages/directory-check.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import { triesOf } from '../../pages/paged-index.ts';
import { StateMachine } from '../../state-machine.ts';
import {
  type Checkpoint,
  type FileStream,
  PIECE_BYTES_MAX,
  type ReceiveOptions,
  type ResumableExport,
} from '../by-files.ts';
import { settle } from '../repair.ts';
import { receiveFiles, type Sizes, type Target } from './receiver.ts';
import { exportFiles } from './sender.ts';

/** The Merkle index of one key class on the secondary. */
type ReceivedIndex = {
  readonly directory: Directory;
  readonly file: string;
  readonly bytes: number;
  readonly targets: ReadonlyMap<string, Target>;
};

/** Twice what a secondary has in flight, all of which an interruption may lose. */
const REWIND_BYTES = 32 * PIECE_BYTES_MAX;

/** On the primary: starts sending the files of the replicated data and its Merkle index, both at one WAL position. */
export function exportCheckpoint(
  machine: StateMachine<IndexPages>,
  checkpointer: Checkpointer,
): Promise<Checkpoint & ResumableExport> {
  return exportFiles(machine, async (folder, path, index) => {
    const { atCut, classes } = await checkpointer.writeLocked(index, async () => {
      const { head, damaged, repairing } = machine.content;
      if (damaged || repairing) throw new Fault('the stored data does not match the latest WAL entry');
      return { head, table: await folder.linkData(`${path}/data`) };
    });
    const sources: FileSource[] = [];
    for (const keyClass of REPLICATED_CLASSES) {
      const { file, pages } = classes[keyClass];
      const { bytes: memory, depth } = pages.directory;
      const link = `${path}/${file.name}`;
      await folder.volume.link(`${folder.path}/${file.name}`, link);
      sources.push({ name: `directory-${keyClass}-${depth}`, bytes: memory.length, memory });
      sources.push({ name: `pages-${keyClass}`, bytes: file.size, link });
    }
    for (const { name, bytes } of atCut.table)
      sources.push({ name: `data/${name}`, bytes, link: `${path}/data/${name}` });
    const entries = classes.shared.pages.count(0, 0) + classes.local.pages.count(0, 0);
    return { sources, endsOnFullDisk: true, rewindBytes: REWIND_BYTES, head: atCut.head, entries };
  });
}

/**
 * On the secondary: receives the files into a staged generation, a complete copy of the data beside `current` that is not in use
 * yet. It is at the head of the checkpoint.
 */
export function importCheckpoint(
  current: StateMachine<IndexPages>,
  generations: Generations<IndexPages>,
  checkpoint: Checkpoint & FileStream,
  receiving: ReceiveOptions,
): Promise<StateMachine<IndexPages>> {
  const { folders } = current.index;
  const empty = generations.reserve();
  const { generation } = empty.rows;
  return receiveFiles(folders, generation, checkpoint, receiving, {
    whose: "the primary's",
    tables: ['data'],
    plan(sizes, refuse) {
      const [shared, local] = [planIndex('shared', sizes, refuse), planIndex('local', sizes, refuse)];
      return {
        targetOf: (name) => shared.targets.get(name) ?? local.targets.get(name),
        async open() {
          await folders.openReceived(generation);
          const created = await current.exclusive(() => generations.create(empty));
          return stage(current, created, { shared, local }, checkpoint.head);
        },
      };
    },
  }).catch((error: unknown) => {
    generations.abandon(generation);
    throw error;
  });
}

/**
 * Validates the sizes of one class's index files, and decides where they go. The memory of the directory is bounded by the size
 * of the pages, for which the disk has free space.
 */
function planIndex(keyClass: ReplicatedClass, sizes: Sizes, refuse: (why: string) => never): ReceivedIndex {
  const pages = `pages-${keyClass}`;
  const bytes = sizes.get(pages) ?? refuse('the index pages are missing');
  // The files that the secondary writes itself count from 1.
  const file = `${pages}-0`;
  const depthMax = Math.min(DEPTH_MAX, Directory.depthFor(bytes / ENTRY_BYTES) + 1);
  for (let depth = 0; depth <= depthMax; depth++) {
    const name = `directory-${keyClass}-${depth}`;
    if (!sizes.has(name)) continue;
    const directory = new Directory(depth);
    const targets = new Map<string, Target>().set(pages, file).set(name, directory.bytes);
    if (sizes.get(name) === directory.bytes.length) return { directory, file, bytes, targets };
  }
  return refuse('the index directory is missing, or has the wrong size');
}

async function stage(
  { engine, fence, env, sha256 }: StateMachine<IndexPages>,
  { content, index }: Generation<IndexPages>,
  received: Readonly<Record<ReplicatedClass, ReceivedIndex>>,
  head: Head,
): Promise<StateMachine<IndexPages>> {
  const { pages } = index;
  const open = async ({ directory, file, bytes }: ReceivedIndex) => {
    if (!(await runPaced(isConsistent(directory, bytes, sha256), paceOf(env))))
      throw new Divergence('the copied Merkle index is damaged');
    return pages.open(file, bytes, directory);
  };
  try {
    const classes = { shared: await open(received.shared), local: await open(received.local) };
    await pages.install(classes, paceOf(env));
    const copied = { ...content, ...triesOf(classes), ...(await stateIn(engine, content)), repairing: true };
    const staged = new StateMachine(engine, fence, env, { content: copied, index });
    await staged.exclusive(async () => {
      await staged.write(staged.draft());
      await settle(staged, head);
    });
    return staged;
  } catch (error) {
    await pages.close();
    throw error;
  }
}

/** Reads the state that the ledger derives from entries: the epochs and the features. */
async function stateIn(engine: Readable, { rows }: Content): Promise<Pick<Content, 'epochs' | 'features'>> {
  const epochs = await engine.get(rows.dataRow(EPOCHS_KEY));
  let features: Features = [];
  for (const folder of FEATURE_FOLDERS) {
    for await (const page of pagesOf(engine, rows.dataRow(folder), true))
      for (const { key } of page) features = featuresAfter(features, key.slice(rows.data.length), true);
  }
  return { epochs: epochs === undefined ? [] : decodeEpochs(epochs), features };
}
