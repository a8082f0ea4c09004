/**
 * A standby node on PostgreSQL or etcd. The active node has stored the rows, so its WAL entries are applied only to memory. The
 * head is the last WAL position with its Merkle roots, and is stored in the head row. A generation is one complete copy of the
 * data; replacing all data starts a new one. A takeover makes this node the active one.
 *
 * Invariants
 *   -   After `follow` the Merkle index has the Merkle root of a stored head, unless the data is damaged or being repaired.
 *   -   A database that failed over may lack the last commits. The Merkle index is then taken back along the WAL entries that this
 *       node remembers, and they are kept: the next writer puts them back.
 */

import { type Bytes, toHex } from '../../../base/bytes.ts';
import { LOG_TAIL_BYTES_MAX } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { FencedError, type Key } from '../../engine/engine.ts';
import { type Content, emptyContent, featuresIn, type HeadDocument } from '../content.ts';
import { IndexDraft } from '../draft.ts';
import { decodeEpochs, EPOCHS_KEY } from '../epochs.ts';
import { readCurrent, readHead } from '../layout/generations.ts';
import { CURRENT_ROW, RowKeys } from '../layout/rows.ts';
import type { EncodedRecord, Position } from '../ledger.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import type { IndexRows } from '../merkle/index-rows.ts';
import type { Trie } from '../merkle/trie.ts';
import type { LastKnownState } from '../standby-ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import { decodeRecord } from '../wal/record.ts';
import { readContiguous, storedBatches, storedHashAt, unlessDivergence } from '../wal/stored-entries.ts';
import { applyCommit, type RootCheck } from './apply-commit.ts';
import { readTrie, replayedTrie } from './from-own-wal.ts';

/** Attempts to load the data before the caller gets an error. A writer that keeps replacing all data can invalidate each of them. */
const ATTEMPTS_MAX = 16;
/** Takeovers that a node with damaged data declines, about one a second. After these, damaged data is better than none. */
const DECLINED_TAKEOVERS_MAX = 30;

type Stored = { readonly rows: RowKeys; readonly document: HeadDocument };

/** Keeps a standby node's state machine at the head that the active node has stored. */
export class StorageFollower {
  /** The index rows were found wrong. Only a writer can repair them. */
  staleIndex: boolean;
  /**
   * How many more takeovers to decline. As the writer, this node would replace the stored Merkle root with that of its damaged
   * copy, while another node may have an intact one.
   */
  takeoversToDecline: number;
  readonly #machine: StateMachine<IndexRows>;
  /** WAL entries that were durable once and that the store lacks now, in order. */
  #missing: readonly EncodedRecord[];
  /** The last epoch in which WAL entries were permanently lost. */
  #lostIn = -1;

  constructor(machine: StateMachine<IndexRows>, seen?: LastKnownState) {
    this.#machine = machine;
    this.#missing = seen?.missing ?? [];
    this.staleIndex = seen?.staleIndex ?? false;
    this.takeoversToDecline = seen?.takeoversToDecline ?? 0;
  }

  /** Whether WAL entries were permanently lost in the current epoch. Secondaries can notice the loss only when a new epoch begins. */
  get hasLost(): boolean {
    return this.#machine.content.head.epoch.counter <= this.#lostIn;
  }

  get missing(): readonly EncodedRecord[] {
    return this.#missing;
  }

  /**
   * Brings the state machine to what was stored at the call, or later. The caller must hold the ledger's commit lock
   * (`exclusive`).
   */
  async follow(): Promise<void> {
    const machine = this.#machine;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const stored = await this.#stored();
      if (stored === undefined) {
        if (machine.content.rows.generation !== 0) throw new Fault('the storage has lost all its data');
        return;
      }
      const { content } = machine;
      const { head, repairing } = stored.document;
      const known = content.rows.generation === stored.rows.generation && content.repairing === repairing;
      if (known && (repairing || describes(stored.document, content))) {
        const { oldest } = stored.document;
        if (oldest !== content.oldest) machine.trimmed(oldest);
        return;
      }
      const isForward = known && head.index > content.head.index;
      // Return without another check: a busy writer would always be ahead again.
      if (isForward && (await this.#goForward(stored).catch(unlessDivergence))) return;
      if (known && !isForward && (await this.#goBack(stored))) continue;
      if (known) await this.#reportReplaced(stored);
      const loaded = await this.#load(stored);
      if (loaded === undefined) continue;
      machine.replace({ content: loaded, index: machine.index.of(loaded.rows) });
      for (const record of await this.#newest(loaded)) machine.tail.push(record);
    }
    throw new Fault('the data was replaced repeatedly while it was read');
  }

  /** One linearizable read: whether the state machine is at the stored head, and the stored values of `keys`. */
  async probe(keys: readonly Key[]): Promise<{ isCurrent: boolean; values: readonly (Bytes | undefined)[] }> {
    const { engine, content, sha256 } = this.#machine;
    const { rows } = content;
    const wanted = [CURRENT_ROW, rows.head, ...keys.map((key) => rows.dataRow(key))];
    const found = await (engine.latest?.(wanted) ?? Promise.all(wanted.map((row) => engine.get(row))));
    const seen = { get: async (row: Key) => found[wanted.indexOf(row)] };
    const generation = await readCurrent(seen, sha256);
    const document = generation === rows.generation ? await readHead(seen, rows, sha256) : undefined;
    const isCurrent = document?.repairing === content.repairing && describes(document, content);
    return { isCurrent, values: found.slice(2) };
  }

  /**
   * On the writing ledger: stops writing if the store's state differs from what this node wrote. Either the store lacks the last
   * commits, as after a failover behind a pooler, or another node has taken over and none of our commits has hit its fence yet.
   */
  compare(): Promise<void> {
    const machine = this.#machine;
    // None of our commits is in progress here, so the store either shows the known state or is no longer ours.
    return machine.exclusive(async () => {
      const { head, rows } = machine.content;
      const stored = await this.#stored();
      const generation = stored?.rows.generation ?? 0;
      const index = stored?.document.head.index ?? 0;
      if (generation === rows.generation && stored !== undefined && isAt(head, stored.document.head)) return;
      const lacks = generation < rows.generation || (generation === rows.generation && index < head.index);
      throw machine.fail(
        new FencedError(
          lacks ? 'the storage lacks the last commits' : 'another writer has taken over the storage',
        ),
      );
    });
  }

  /** Applies the WAL up to the stored head. False, or Divergence, when it does not lead there. */
  async #goForward({ rows, document: { head, oldest, damaged } }: Stored): Promise<boolean> {
    const machine = this.#machine;
    let root: RootCheck = 'unknown';
    for await (const batch of storedBatches(machine, rows, [machine.content.head.index + 1, head.index])) {
      const draft = machine.draft();
      root = await applyCommit(draft, { batches: [batch], expected: head }, paceOf(machine.env));
      draft.set({ oldest, damaged: damaged || (machine.content.damaged && root !== 'matches') });
      this.#compareMissing(draft.records);
      machine.publish(draft);
    }
    return isAt(machine.content.head, head) && (machine.content.damaged || root === 'matches');
  }

  /**
   * Rolls the Merkle index back to a stored head that is earlier than ours on the same chain. Returns false if it is not on the
   * chain.
   */
  async #goBack({ rows, document }: Stored): Promise<boolean> {
    const machine = this.#machine;
    const { content, sha256 } = machine;
    const { head, oldest } = document;
    const records = machine.tail.from(head.index + 1, LOG_TAIL_BYTES_MAX);
    const first = records?.[0];
    if (records === undefined || first === undefined) return false;
    if (records.at(-1)?.hash !== content.head.hash || decodeRecord(first.bytes).previousHash !== head.hash) {
      return false;
    }
    const undone = new IndexDraft(content, sha256);
    for (const { bytes } of records.toReversed())
      for (const { key, was } of decodeRecord(bytes).ops) undone.setHash(key, was);
    if (undone.content().head.root !== head.root) return false;
    const epochs = await this.#epochs(rows);
    this.#missing = [...records, ...this.#missing];
    machine.env.log.write('warn', 'the storage lacks the last WAL entries that this node has seen', {
      from_index: first.index,
      to_index: content.head.index,
    });
    // Keep the earlier WAL entries in memory, because the database may lose more commits.
    const remembered = machine.tail.all().filter(({ index }) => index <= head.index);
    const earlier = { ...content, ...undone.tries(), head, oldest, epochs, features: featuresIn(document) };
    machine.replace({ content: earlier, index: machine.index });
    for (const record of remembered) machine.tail.push(record);
    return true;
  }

  /**
   * Logs which of our WAL entries are missing from a WAL that we once shared. A WAL that restarts, as after a repair, shares none
   * with ours.
   */
  async #reportReplaced({ rows }: Stored): Promise<void> {
    const { tail, content } = this.#machine;
    const replaced: EncodedRecord[] = [];
    for (let { index, hash } = content.head; index > 0; index--) {
      if ((await storedHashAt(this.#machine, rows, index)) === hash) {
        this.#missing = [...replaced, ...this.#missing];
        this.#giveUp();
        return;
      }
      const ours = tail.from(index, 1)?.[0];
      if (ours === undefined) return;
      replaced.unshift(ours);
      hash = decodeRecord(ours.bytes).previousHash;
    }
  }

  /** WAL entries that the store lacks and that follow its head: the next writer puts them back. Any others are lost. */
  toPutBack(): readonly EncodedRecord[] {
    const [first] = this.#missing;
    if (first === undefined) return [];
    if (decodeRecord(first.bytes).previousHash !== this.#machine.content.head.hash) this.#giveUp();
    return this.#missing;
  }

  /** Records that the missing WAL entries are durable again. */
  hasPutBack(): void {
    this.#missing = [];
  }

  /**
   * Updates the missing WAL entries. Those that another node has put back are no longer missing; where it wrote something else,
   * ours are lost.
   */
  #compareMissing(applied: readonly EncodedRecord[]): void {
    for (const encoded of applied) {
      const [first, ...rest] = this.#missing;
      if (first === undefined || encoded.index < first.index) continue;
      if (encoded.index === first.index && encoded.hash === first.hash) this.#missing = rest;
      else this.#giveUp();
    }
  }

  /** Reports that the missing WAL entries cannot be put back. */
  #giveUp(): void {
    const [first] = this.#missing;
    const last = this.#missing.at(-1);
    if (first === undefined || last === undefined) return;
    const { log, metrics } = this.#machine.env;
    log.write(
      'error',
      'the storage has lost acknowledged WAL entries, and has different ones at their indexes',
      {
        from_index: first.index,
        to_index: last.index,
      },
    );
    this.#lostIn = Math.max(this.#lostIn, decodeRecord(last.bytes).epoch.counter);
    metrics.increment('vault.storage.lost_records', last.index - first.index + 1);
    this.#missing = [];
  }

  /** The content as it is stored, read row by row while another node writes; undefined when it was replaced meanwhile. */
  async #load(stored: Stored): Promise<Content<'memory'> | undefined> {
    const { engine, sha256, env } = this.#machine;
    const { rows, document } = stored;
    const { head, oldest, repairing, damaged } = document;
    const empty = { ...emptyContent(rows.generation, sha256), features: featuresIn(document) };
    // No index describes data that is being repaired, so nothing is known about it until the repair ends.
    if (repairing) return { ...empty, head, oldest, repairing, damaged, epochs: await this.#epochs(rows) };
    const read = (keyClass: ReplicatedClass) =>
      readTrie(engine, { rows, oldest, head }, keyClass, env, (trie) => this.#mayFit(stored, keyClass, trie));
    const [shared, local] = [await read('shared'), await read('local')];
    // A row that changed during the scan has the value of the moment when it was read. Replaying the WAL entries since then makes
    // all rows consistent.
    const base = { ...empty, head, shared: shared.trie, local: local.trie, epochs: await this.#epochs(rows) };
    const draft = new IndexDraft(base, sha256);
    const after = await this.#stored();
    if (after?.rows.generation !== rows.generation || after.document.repairing) return undefined;
    const { index, root } = after.document.head;
    const since = {
      batches: storedBatches(this.#machine, rows, [head.index + 1, index]),
      expected: { root },
    };
    const check = await applyCommit(draft, since, paceOf(env)).catch(unlessDivergence);
    if (check === undefined) return undefined;
    const whole = check === 'matches';
    // Both tries matched a moment ago, so the writer has rebuilt its index since.
    if (!whole && shared.kind !== 'damaged' && local.kind !== 'damaged') return undefined;
    this.takeoversToDecline = whole ? 0 : DECLINED_TAKEOVERS_MAX;
    this.staleIndex = shared.kind !== 'current' || local.kind !== 'current';
    return { ...draft.content(), oldest: after.document.oldest, damaged: after.document.damaged || !whole };
  }

  /** Whether `trie`, which was read after `stored`, leads to the current head. Also true if the load must restart anyway. */
  async #mayFit(
    { rows, document }: Stored,
    keyClass: ReplicatedClass,
    trie: Trie<'memory'>,
  ): Promise<boolean> {
    const { engine, env } = this.#machine;
    const now = await this.#stored();
    if (now?.rows.generation !== rows.generation || now.document.repairing) return true;
    const { head } = now.document;
    const since = await replayedTrie(
      engine,
      rows,
      keyClass,
      trie,
      [document.head.index + 1, head.index],
      env,
    );
    return since === undefined || toHex(since.root) === head[`${keyClass}Root`];
  }

  /** Reads the newest WAL entries, back to the first damaged one. A node that remembers them can put them back. */
  async #newest({ rows, head, oldest, repairing }: Content): Promise<readonly EncodedRecord[]> {
    if (repairing || oldest > head.index) return [];
    const newest = await readContiguous(this.#machine, rows, [oldest, head.index], { reverse: true });
    return newest.map(({ encoded }) => encoded).reverse();
  }

  async #stored(): Promise<Stored | undefined> {
    const { engine, sha256 } = this.#machine;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const generation = await readCurrent(engine, sha256);
      if (generation === undefined) return undefined;
      const rows = new RowKeys(generation);
      const document = await readHead(engine, rows, sha256);
      if (document !== undefined) return { rows, document };
      // Another generation replaced it between the two reads.
    }
    throw new Fault('the head row of the current generation is missing');
  }

  async #epochs(rows: RowKeys): Promise<Content['epochs']> {
    const stored = await this.#machine.engine.get(rows.dataRow(EPOCHS_KEY));
    return stored === undefined ? [] : decodeEpochs(stored);
  }
}

/**
 * Whether the head row describes `content`. A resync or a forced reindex changes the data at one position. A damaged ledger has
 * no root to compare.
 */
function describes({ head }: HeadDocument, content: Content): boolean {
  return (
    isAt(content.head, head) && (content.damaged || content.repairing || content.head.root === head.root)
  );
}

function isAt(ours: Position, theirs: Position): boolean {
  return ours.index === theirs.index && ours.hash === theirs.hash;
}
