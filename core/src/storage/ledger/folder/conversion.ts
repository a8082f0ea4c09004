/**
 * Converts an embedded store of format 1 or 2, where every row is in one key-value engine (the root), to format 3, where each
 * copy of the data (a generation) has its own folder. No other code reads such a store.
 *
 * The old rows stay as they are until one commit to the root ends the conversion. Before it, the old version still opens them,
 * and an interrupted conversion resumes where it stopped. Damage is converted too: the index still reveals it.
 */

import { type Bytes, toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import {
  type FencingToken,
  type Key,
  keyAfter,
  NoFreeSpace,
  prefixEnd,
  type StorageEngine,
  type Write,
} from '../../engine/engine.ts';
import type { Volume } from '../../engine/volume.ts';
import type { HeadDocument } from '../content.ts';
import { copyGeneration, type ResumePoint, resumeKey } from '../copy/by-rows.ts';
import { pagesOf, trieOfIndex } from '../integrity/scan.ts';
import { isMovedToRaft, readCurrent, readHead } from '../layout/generations.ts';
import { COPY_ROW, CURRENT_ROW, encodeDocument, GENERATIONS, RowKeys } from '../layout/rows.ts';
import { REPLICATED_CLASSES } from '../merkle/classes.ts';
import { ENTRY_BYTES, HASH_BYTES } from '../merkle/trie.ts';
import { PagedIndex } from '../pages/paged-index.ts';
import type { FolderEnv } from './engine.ts';
import { GenerationStore, pathOf } from './generation-store.ts';
import { formatMarker, hasFormatMarker, rootRow } from './root-rows.ts';

const PROGRESS_ROW = 'conversion';
const PROGRESS_MS = 5000;
const PAGE_BYTES_MAX: number = 1024 * 1024;

/**
 * Converts `root` to the current format, which takes no work for a new store. Afterwards its rows below `g/`, where the old
 * formats kept the generations, are obsolete.
 */
export async function convertStore(root: StorageEngine, volume: Volume, env: FolderEnv): Promise<void> {
  const { sha256 } = env.crypto;
  if (await hasFormatMarker(root, sha256)) return;
  const fence = await root.acquire();
  const isMember = await isMovedToRaft(root, sha256);
  const generation = isMember ? undefined : await readCurrent(root, sha256);
  if (generation !== undefined) await new Conversion(root, fence, volume, env, generation).run();
  else if (!isMember && (await hasOldRows(root)) && (await root.get(COPY_ROW)) === undefined)
    throw new Fault('the row that names the current generation is missing');
  const others = [
    ...(await root.range({ from: COPY_ROW, to: keyAfter(CURRENT_ROW), limit: 2 })),
    ...(await root.range({ from: prefixEnd(GENERATIONS), limit: root.limits.rangeEntriesMax })),
  ];
  // An unfinished `operator migrate` into this store must start over. Its progress row remains, and keeps a server from starting.
  const restarted = encodeDocument({ format: 1, source: '', next: '' }, sha256);
  const moved = others.map(({ key, value }) => ({
    key: rootRow(key),
    value: key === COPY_ROW ? restarted : value,
  }));
  await root.commit([...moved, formatMarker(sha256)], fence, 'urgent');
}

/** Whether `root` still has rows of a generation in the old format. */
export async function hasOldRows(root: StorageEngine): Promise<boolean> {
  const range = { from: GENERATIONS, to: prefixEnd(GENERATIONS), limit: 1, keysOnly: true };
  return (await root.range(range)).length > 0;
}

class Conversion {
  readonly #root: StorageEngine;
  readonly #fence: FencingToken;
  readonly #volume: Volume;
  readonly #env: FolderEnv;
  readonly #rows: RowKeys;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  #loggedAt: number;

  constructor(root: StorageEngine, fence: FencingToken, volume: Volume, env: FolderEnv, generation: number) {
    this.#root = root;
    this.#fence = fence;
    this.#volume = volume;
    this.#env = env;
    this.#rows = new RowKeys(generation);
    this.#loggedAt = env.clock.monotonic();
  }

  async run(): Promise<void> {
    const { log } = this.#env;
    const document = await readHead(this.#root, this.#rows, this.#sha256);
    if (document === undefined) throw new Fault('the head row of the current generation is missing');
    log.write('info', 'converting the storage to format 3; earlier versions cannot open it afterwards');
    try {
      await this.#convert(document);
    } catch (error) {
      if (!(error instanceof NoFreeSpace)) throw error;
      await this.#volume.remove(pathOf(this.#rows.generation));
      throw new Fault(
        `could not convert the storage to format 3: ${error.why}. The conversion needs as much free space as the ` +
          'data takes. The data is unchanged, and the earlier version still opens it',
      );
    }
    log.write('info', 'the storage is converted: checksums match', { merkle_root: document.head.root });
  }

  async #convert(document: HeadDocument): Promise<void> {
    const { generation, data, head } = this.#rows;
    const source = `${toHex(this.#sha256((await this.#root.get(head)) as Bytes))}/${await this.#sumOf(this.#root, `${data}own/`)}`;
    const next = await resumeKey(this.#root, PROGRESS_ROW, source, this.#sha256);
    const home = { volume: this.#volume, log: this.#env.log, isMember: false };
    const resumed = next === undefined ? undefined : await GenerationStore.open(home, generation);
    if (resumed === undefined) await this.#saveProgress(undefined);
    const store = resumed ?? (await GenerationStore.create(home, generation));
    try {
      await copyGeneration({
        source: this.#root,
        rows: this.#rows,
        sha256: this.#sha256,
        next: resumed && next,
        pageBytesMax: PAGE_BYTES_MAX,
        pagesMax: 2,
        head: () => document,
        target: (page) => store.commit(page, 'ordinary'),
        progress: async ({ key, rows }) => {
          const step = key.startsWith(data) ? 'copying the entries' : 'copying the WAL';
          if (this.#logProgress(step, rows)) await this.#saveProgress({ source, next: keyAfter(key) });
        },
      });
      await store.checkpoint();
      const copy = { limits: this.#root.limits, get: store.get.bind(store), range: store.range.bind(store) };
      const [ours, theirs] = await Promise.all([this.#sumOf(copy, data), this.#sumOf(this.#root, data)]);
      if (ours !== theirs) {
        await this.#saveProgress(undefined);
        throw new Fault(
          'the converted storage differs from the data, which is unchanged: start the server again',
        );
      }
      await this.#writeIndex(store, document);
    } finally {
      await store.close({ checkpoint: false });
    }
  }

  /** Index rows that do not match the head's Merkle roots are not converted: the ledger then builds its index from the data. */
  async #writeIndex(store: GenerationStore, { head }: HeadDocument): Promise<void> {
    const index = new PagedIndex(store, this.#env);
    const pace = paceOf(this.#env);
    try {
      const tries = [];
      for (const keyClass of REPLICATED_CLASSES) {
        let count = 0;
        const counted = (rows: number) => {
          count += rows;
          this.#logProgress('reading the Merkle index', count);
        };
        const trie = await trieOfIndex(this.#root, this.#rows, keyClass, this.#sha256, counted).catch(
          unlessFault,
        );
        if (trie === undefined || toHex(trie.root) !== head[`${keyClass}Root`]) return;
        const keys = this.#keysIn(this.#rows.index(keyClass));
        const paged = await index.build(keyClass, trie, pace, async (entries) => {
          const found: Bytes[] = [];
          for (let at = 0; at < entries.length; at += ENTRY_BYTES)
            found.push((await keys.next()).value as Bytes);
          return found;
        });
        tries.push(paged);
      }
      const [shared, local] = tries;
      if (shared && local) await index.install({ shared, local }, pace);
    } finally {
      await index.close();
    }
  }

  async *#keysIn(prefix: Key): AsyncGenerator<Bytes> {
    let count = 0;
    for await (const page of pagesOf(this.#root, prefix)) {
      for (const { value } of page) yield value.subarray(HASH_BYTES);
      count += page.length;
      this.#logProgress('writing the Merkle index', count);
    }
  }

  async #sumOf(engine: Pick<StorageEngine, 'get' | 'range' | 'limits'>, prefix: Key): Promise<string> {
    let [count, checksum] = [0, 0];
    for await (const page of pagesOf(engine, prefix)) {
      for (const { key, value } of page)
        checksum = this.#volume.checksum(value, this.#volume.checksum(slabUtf8(key), checksum));
      count += page.length;
      this.#logProgress('verifying the copy', count);
    }
    return `${count}/${checksum}`;
  }

  #saveProgress(progress: ResumePoint | undefined): Promise<void> {
    const write: Write = { key: PROGRESS_ROW, value: progress && encodeDocument(progress, this.#sha256) };
    return this.#root.commit([write], this.#fence, 'urgent');
  }

  /** Logs the progress if that is due, and returns whether it was. */
  #logProgress(step: string, rows: number): boolean {
    const { clock, log } = this.#env;
    if (clock.monotonic() - this.#loggedAt < PROGRESS_MS) return false;
    this.#loggedAt = clock.monotonic();
    log.write('info', 'converting the storage', { step, rows });
    return true;
  }
}

function unlessFault(error: unknown): undefined {
  if (error instanceof Fault) return undefined;
  throw error;
}
