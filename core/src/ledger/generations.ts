/**
 * Generations of a ledger in one engine. One row names the current one, so that changing it is one commit;
 * every other generation is rubbish or being built, and rubbish is deleted in small steps.
 */

import { assert } from '../base/assert.ts';
import type { Bytes } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { SWEEP_ROWS_MAX } from '../base/limits.ts';
import { Fault } from '../base/refusal.ts';
import {
  type FencingToken,
  type Key,
  type Need,
  prefixEnd,
  type StorageEngine,
  type Write,
} from '../storage/engine.ts';
import { type Content, emptyContent, featuresIn, type HeadDocument, headRow } from './content.ts';
import { decodeEpochs, EPOCHS_KEY } from './epochs.ts';
import { FEATURES, unsupported } from './features.ts';
import type { LedgerEnv } from './journal.ts';
import { PagedIndex } from './pages/paged-index.ts';
import { type Indexed, readIndex } from './read-index.ts';
import {
  COPY_ROW,
  CURRENT_ROW,
  decodeDocument,
  encodeDocument,
  GENERATIONS,
  generationOf,
  RowKeys,
} from './rows.ts';

const FORMAT = 1;
/** In place of a format number, once the data is in a Raft cluster. Earlier versions name it when they refuse to start. */
const MOVED_TO_RAFT = 'raft-cluster';

export class Generations {
  readonly #engine: StorageEngine;
  /** Undefined while another node writes. */
  #fence: FencingToken | undefined;
  readonly #env: LedgerEnv;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  readonly #live = new Set<number>();
  #last = 0;

  constructor(engine: StorageEngine, fence: FencingToken | undefined, env: LedgerEnv) {
    this.#engine = engine;
    this.#fence = fence;
    this.#env = env;
  }

  begin(fence: FencingToken): void {
    this.#fence = fence;
  }

  /** The current generation with its index; a new and empty one when the engine is empty. */
  async open(): Promise<Indexed> {
    await this.#findLast();
    const generation = await readCurrent(this.#engine, this.#sha256);
    if (generation === undefined) {
      if ((await this.#engine.get(COPY_ROW)) !== undefined) {
        throw new Fault('a copy into this storage has not finished: run "operator migrate" again');
      }
      if (this.#last > 0) throw new Fault('the row that names the current generation is missing');
      const content = this.reserve();
      await this.#commit([this.pointerTo(content), headRow(content, this.#sha256)]);
      return { content: this.#paged(content), staleIndex: false };
    }
    this.#live.add(generation);
    return readIndex(this.#engine, await this.#load(new RowKeys(generation)), this.#env);
  }

  /** Goes on with `generation`, whose content is known already. */
  async resume(generation: number): Promise<void> {
    this.#live.add(generation);
    await this.#findLast();
  }

  /** A new generation with only its head row. `content` is what `reserve` gave. */
  async create(content: Content = this.reserve()): Promise<Content> {
    await this.#commit([headRow(content, this.#sha256)]);
    return this.#paged(content);
  }

  /** The write that makes a generation the current one. */
  pointerTo(content: Content): Write {
    const document = { format: FORMAT, generation: content.rows.generation };
    return { key: CURRENT_ROW, value: encodeDocument(document, this.#sha256) };
  }

  /** From now on `sweep` may delete this generation. */
  abandon(generation: number): void {
    this.#live.delete(generation);
  }

  /** Deletes a folder, or one batch of rows, of no live generation. Returns whether there may be more. */
  async sweep(): Promise<boolean> {
    for (const [row, generation] of await this.#others()) {
      if (this.#live.has(generation)) continue;
      if (this.#engine.folders !== undefined) return this.#engine.folders.drop(generation).then(() => true);
      const limit = Math.min(SWEEP_ROWS_MAX, this.#engine.limits.rangeEntriesMax);
      const { prefix } = new RowKeys(generation);
      const rows = await this.#engine.range({ from: row, to: prefixEnd(prefix), limit, keysOnly: true });
      await this.#commit(
        rows.map(({ key }) => ({ key, value: undefined })),
        'urgent',
      );
      return true;
    }
    return false;
  }

  async #commit(writes: readonly Write[], need?: Need): Promise<void> {
    assert(this.#fence !== undefined, 'only the writer changes generations');
    await this.#engine.commit(writes, this.#fence, need);
  }

  /** Of a generation that has had a commit. */
  #paged(content: Content): Content {
    const folder = this.#engine.folders?.of(content.rows.generation);
    return { ...content, pages: folder && new PagedIndex(folder, this.#env) };
  }

  /** A new generation that has no rows yet. */
  reserve(): Content {
    this.#last += 1;
    this.#live.add(this.#last);
    return emptyContent(this.#last, this.#sha256);
  }

  /** The first row of each generation that is not live. No range covers a live one, because etcd would count all its rows. */
  async #others(): Promise<readonly (readonly [Key, number])[]> {
    const found: (readonly [Key, number])[] = [];
    const live = [...this.#live].map((generation) => new RowKeys(generation).prefix).sort();
    let from = GENERATIONS;
    for (const to of [...live, prefixEnd(GENERATIONS)]) {
      found.push(...(await this.#firstRows(from, to)));
      from = prefixEnd(to);
    }
    return found;
  }

  async #firstRows(first: Key, to: Key): Promise<readonly (readonly [Key, number])[]> {
    const found: [Key, number][] = [];
    for (let from = first; from < to; ) {
      const [entry] = await this.#engine.range({ from, to, limit: 1, keysOnly: true });
      if (entry === undefined) break;
      const generation = generationOf(entry.key);
      if (generation === undefined)
        throw new Fault('the storage contains rows that do not belong to a ledger');
      found.push([entry.key, generation]);
      from = prefixEnd(new RowKeys(generation).prefix);
    }
    return found;
  }

  async #findLast(): Promise<void> {
    const others = (await this.#others()).map(([, generation]) => generation);
    this.#last = Math.max(this.#last, ...this.#live, ...others);
  }

  /** The embedded store lacks its oldest records when somebody has deleted their segments. */
  async #oldestOf(rows: RowKeys, { head, oldest }: HeadDocument): Promise<number> {
    if (this.#engine.folders === undefined || oldest > head.index) return oldest;
    const range = { from: rows.logRow(oldest), to: rows.logRow(head.index + 1), limit: 1, keysOnly: true };
    const [first] = await this.#engine.range(range);
    return first === undefined ? head.index + 1 : rows.indexOfLogRow(first.key);
  }

  /** Without its tries. */
  async #load(rows: RowKeys): Promise<Content> {
    const sha256 = this.#sha256;
    const document = await readHead(this.#engine, rows, sha256);
    if (document === undefined) throw new Fault('the head row of the current generation is missing');
    const { head, repairing, damaged } = document;
    const oldest = await this.#oldestOf(rows, document);
    const stored = await this.#engine.get(rows.dataRow(EPOCHS_KEY));
    const epochs = stored === undefined ? [] : decodeEpochs(stored);
    const features = featuresIn(document);
    const empty = emptyContent(rows.generation, sha256);
    return this.#paged({ ...empty, head, oldest, repairing, damaged, epochs, features });
  }
}

/** Deletes every generation, while no ledger is open. Whether there were any. */
export async function deleteGenerations(
  engine: StorageEngine,
  commit: (writes: readonly Write[]) => Promise<void>,
  signal?: Signal,
): Promise<boolean> {
  const { folders, limits } = engine;
  const limit = folders === undefined ? Math.min(SWEEP_ROWS_MAX, limits.rangeEntriesMax) : 1;
  for (let from = GENERATIONS; ; ) {
    const rows = await engine.range({ from, to: prefixEnd(GENERATIONS), limit, keysOnly: true });
    const last = rows.at(-1);
    if (last === undefined || signal?.aborted) return from !== GENERATIONS;
    await (folders?.drop(generationOf(last.key) ?? 0) ??
      commit(rows.map(({ key }) => ({ key, value: undefined }))));
    from = last.key;
  }
}

/** Number of the current generation; undefined in an empty engine. */
export async function readCurrent(
  engine: Pick<StorageEngine, 'get'>,
  sha256: (message: Bytes) => Bytes,
): Promise<number | undefined> {
  const row = await engine.get(CURRENT_ROW);
  if (row === undefined) return undefined;
  const { format, generation } = decodeDocument(CURRENT_ROW, row, sha256) as {
    format: number | string;
    generation: number;
  };
  if (format === MOVED_TO_RAFT) {
    throw new Fault(
      'this directory belongs to a member of a Raft cluster: only a server with storage "raft" opens it',
    );
  }
  if (format !== FORMAT) throw new Fault(`the data has format ${format}, which this version cannot read`);
  return generation;
}

/** The write after which no ledger opens in an engine. */
export function movedToRaft(sha256: (message: Bytes) => Bytes): Write {
  return { key: CURRENT_ROW, value: encodeDocument({ format: MOVED_TO_RAFT }, sha256) };
}

export async function isMovedToRaft(
  engine: StorageEngine,
  sha256: (message: Bytes) => Bytes,
): Promise<boolean> {
  const row = await engine.get(CURRENT_ROW);
  return (
    row !== undefined &&
    (decodeDocument(CURRENT_ROW, row, sha256) as { format: unknown }).format === MOVED_TO_RAFT
  );
}

export async function readHead(
  engine: Pick<StorageEngine, 'get'>,
  rows: RowKeys,
  sha256: (message: Bytes) => Bytes,
): Promise<HeadDocument | undefined> {
  const row = await engine.get(rows.head);
  if (row === undefined) return undefined;
  const document = decodeDocument('head', row, sha256) as HeadDocument;
  if (String(document.format).split('+')[0] !== String(FORMAT)) {
    throw new Fault(`the ledger has format ${document.format}, which this version cannot read`);
  }
  const unknown = unsupported(featuresIn(document), FEATURES);
  if (unknown.length > 0)
    throw new Fault(
      `the data uses features that this version lacks (${unknown.join(', ')}): upgrade this server`,
    );
  return document;
}
