/**
 * Stores the Merkle index of the embedded store in page files. A checkpoint writes the changed pages. Later changes are replayed
 * from the WAL at a start, so a commit writes no index row. The index has one trie for each replicated key class, `shared/` and
 * `local/`.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { EmbeddedEngine, Key } from '../../engine/engine.ts';
import type { GenerationFolders } from '../../engine/volume.ts';
import { readPages } from '../apply/from-own-wal.ts';
import type { Content } from '../content.ts';
import type { LedgerEnv } from '../env.ts';
import { readEach } from '../integrity/verify.ts';
import type { RowKeys } from '../layout/rows.ts';
import type { ReplicatedClass, Tries } from '../merkle/classes.ts';
import type { GatheredClasses } from '../merkle/gathered-index.ts';
import type { CountedPace, IndexStore, LoadedIndex } from '../merkle/index-store.ts';
import type { Backing } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';
import { PagedIndex, triesOf } from './paged-index.ts';
import type { SharedIndex } from './shared-index.ts';

export class IndexPages implements IndexStore<'pages'> {
  readonly backing = 'pages';
  readonly rowsPerEntry = 1;
  readonly folders: GenerationFolders;
  readonly pages: PagedIndex;
  readonly #engine: EmbeddedEngine;
  readonly #env: LedgerEnv;

  constructor(engine: EmbeddedEngine, { generation }: RowKeys, env: LedgerEnv) {
    this.folders = engine.folders;
    this.pages = new PagedIndex(engine.folders.of(generation), env);
    this.#engine = engine;
    this.#env = env;
  }

  async load(content: Content): Promise<LoadedIndex<Backing>> {
    return { tries: await readPages(this.#engine, content, this.pages, this.#env), isStale: false };
  }

  /** Called before an entry is written or deleted. `newKey` is its key, unless the index already has it. */
  note(keyHash: Bytes, newKey: Bytes | undefined): void {
    this.pages.note(keyHash, newKey);
  }

  rowOf(): undefined {
    return undefined;
  }

  committed(count: number): void {
    this.pages.noteChanges(count);
  }

  keyOf(keyClass: ReplicatedClass, keyHash: Bytes): Promise<Key | undefined> {
    return this.pages.keyOf(keyClass, keyHash);
  }

  /** Returns the last checkpoint in the form that other threads read. */
  shared(): SharedIndex | undefined {
    return this.pages.shared();
  }

  beginBulkLoad(): void {
    this.pages.releaseWal();
  }

  endBulkLoad(
    machine: StateMachine,
    { shared, local }: GatheredClasses,
    writeHead: (tries: Tries) => Promise<void>,
  ): Promise<void> {
    const { pages } = this;
    const pace = paceOf(this.#env);
    return pages.exclusively(async () => {
      const classes = {
        shared: await shared.pages(pages, 'shared', pace),
        local: await local.pages(pages, 'local', pace),
      };
      await machine.exclusive(async () => {
        await pages.install(classes, pace);
        await writeHead(triesOf(classes));
      });
    });
  }

  async isIntact(_: StateMachine, pace: CountedPace): Promise<boolean> {
    return (await this.pages.damagedPaths(pace)).length === 0;
  }

  /**
   * Returns the trie paths of the damaged pages. If damage is known that a scan could not locate, or a scan missed or added an
   * entry, it first reads every entry directly.
   */
  async damagedPaths(machine: StateMachine): Promise<readonly string[]> {
    const { integrity } = machine;
    if (integrity.isUnlocated || integrity.findings().some((one) => one.isMisplaced)) await readEach(machine);
    return this.pages.damagedPaths(paceOf(this.#env));
  }

  close(): Promise<void> {
    return this.pages.close();
  }
}
