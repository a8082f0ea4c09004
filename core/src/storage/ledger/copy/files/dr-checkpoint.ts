/**
 * Makes a staged generation of the files of a primary's checkpoint. It gets a WAL and a table of `own/` of its own, both empty.
 * Until it is adopted it is not the current generation, so a start after a crash deletes it.
 */
import type { Bytes } from '../../../../base/bytes.ts';
import { inTurns, paceOf } from '../../../../base/pace.ts';
import type { GenerationFolders, Volume } from '../../../engine/volume.ts';
import type { Content } from '../../content.ts';
import { decodeEpochs, EPOCHS_KEY } from '../../epochs.ts';
import { FEATURE_FOLDERS, type Features, featuresAfter } from '../../features.ts';
import { pathOf } from '../../folder/generation-store.ts';
import { pagesOf, type ReplicatedClass } from '../../integrity/scan.ts';
import { Journal } from '../../journal.ts';
import type { Generations } from '../../layout/generations.ts';
import { Divergence, type Ledger } from '../../ledger.ts';
import { isConsistent } from '../../pages/directory-check.ts';
import type { IndexPages } from '../../pages/index-pages.ts';
import { type PagedClass, type PagedIndex, triesOf } from '../../pages/paged-index.ts';
import { bytesOf, type Checkpoint, type FileImport } from '../by-files.ts';
import { settle } from '../repair.ts';
import { type CopyPlan, planOf, receivedPagesName } from './file-sets.ts';
import { FileReceiver, needRoom } from './receiver.ts';

export type ImportDeps = {
  /** Of the current generation. */
  readonly journal: Journal<IndexPages>;
  readonly generations: Generations<IndexPages>;
  readonly ledgerOver: (staged: Journal<IndexPages>) => Ledger;
};

export async function importFiles(deps: ImportDeps, checkpoint: Checkpoint): Promise<FileImport> {
  const { folders } = deps.journal.index;
  await needRoom(folders, "the primary's", bytesOf(checkpoint));
  const files = new FolderImport(deps, folders, folders.volume, checkpoint);
  await files.begin();
  return files;
}

class FolderImport implements FileImport {
  readonly #deps: ImportDeps;
  readonly #folders: GenerationFolders;
  readonly #volume: Volume;
  readonly #checkpoint: Checkpoint;
  readonly #plan: CopyPlan;
  readonly #empty: Content<'memory'>;
  readonly #receiver: FileReceiver;
  /** Open from the middle of `finish` on. */
  #pages: PagedIndex | undefined;

  constructor(deps: ImportDeps, folders: GenerationFolders, volume: Volume, checkpoint: Checkpoint) {
    this.#deps = deps;
    this.#folders = folders;
    this.#volume = volume;
    this.#checkpoint = checkpoint;
    this.#plan = planOf(checkpoint.files);
    this.#empty = deps.generations.reserve();
    this.#receiver = new FileReceiver(volume, pathOf(this.#generation), this.#plan.targets);
  }

  async begin(): Promise<void> {
    try {
      const path = pathOf(this.#generation);
      for (const folder of [path, `${path}/data`]) await this.#volume.makeFolder(folder);
    } catch (error) {
      await this.discard();
      throw error;
    }
  }

  append(bytes: Bytes): Promise<void> {
    return this.#receiver.append(bytes);
  }

  async finish(): Promise<Ledger> {
    const { journal: current, generations, ledgerOver } = this.#deps;
    const { engine, fence, env } = current;
    await this.#receiver.finish();
    await this.#folders.openReceived(this.#generation);
    const { content, index } = await current.exclusive(() => generations.create(this.#empty));
    const { pages } = index;
    this.#pages = pages;
    const classes = {
      shared: await this.#indexOf('shared', pages),
      local: await this.#indexOf('local', pages),
    };
    await pages.install(classes, paceOf(env));
    const received = { ...content, ...triesOf(classes), ...(await this.#stateIn(content)), repairing: true };
    const staged = new Journal(engine, fence, env, { content: received, index });
    await staged.exclusive(async () => {
      await staged.write(staged.draft());
      await settle(staged, this.#checkpoint.head);
    });
    return ledgerOver(staged);
  }

  async discard(): Promise<void> {
    await this.#receiver.abort();
    await this.#pages?.close();
    await this.#folders
      .drop(this.#generation)
      .finally(() => this.#deps.generations.abandon(this.#generation));
  }

  get #generation(): number {
    return this.#empty.rows.generation;
  }

  async #indexOf(keyClass: ReplicatedClass, pages: PagedIndex): Promise<PagedClass> {
    const { env, sha256 } = this.#deps.journal;
    const { directory, pagesBytes } = this.#plan.index[keyClass];
    if (!(await inTurns(isConsistent(directory, pagesBytes, sha256), paceOf(env))))
      throw new Divergence('the copied Merkle index is damaged');
    return pages.open(receivedPagesName(keyClass), pagesBytes, directory);
  }

  /** What the ledger derives from entries. */
  async #stateIn({ rows }: Content): Promise<Pick<Content, 'epochs' | 'features'>> {
    const { engine } = this.#deps.journal;
    const epochs = await engine.get(rows.dataRow(EPOCHS_KEY));
    let features: Features = [];
    for (const folder of FEATURE_FOLDERS) {
      for await (const page of pagesOf(engine, rows.dataRow(folder), true))
        for (const { key } of page) features = featuresAfter(features, key.slice(rows.data.length), true);
    }
    return { epochs: epochs === undefined ? [] : decodeEpochs(epochs), features };
  }
}
