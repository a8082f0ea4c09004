/**
 * The Merkle index of a selection of the shared entries, such as those that a paths filter lets through. It is derived from the
 * ledger's index, and no value is read.
 *
 * A selection that leaves out little is derived again after each change, and shares its memory with the ledger's index. Any other
 * is derived once, and then updated for the keys that change.
 */

import { type Bytes, toHex } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { type Pace, paceOf, runPaced } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import { type Key, keyAfter, type Write } from '../../engine/engine.ts';
import type { LedgerEnv } from '../env.ts';
import type { Head, Ledger, TrieNode } from '../ledger.ts';
import { lookup, type Trie, TrieEdit, viewAt } from './trie.ts';
import { trieNode } from './trie-node.ts';

export type KeyRange = { readonly from: Key; readonly to: Key };

export type Selection = {
  includes(key: Key): boolean;
  /** Together they hold exactly the shared keys that are not included. */
  readonly excluded: readonly KeyRange[];
};

/** The selection as it was at `head`. It never changes. */
export type IndexSnapshot = {
  readonly head: Head;
  /** SHA-256, hex. */
  readonly root: string;
  readonly count: number;
  node(path: string): TrieNode | undefined;
};

type Staged = AsyncIterable<{ readonly writes: readonly Write[] }>;

/** Up to this many excluded entries and ranges, deriving again costs less than incremental updates. */
const FEW_EXCLUDED = 256;
/** Changed keys that are remembered between two snapshots; after more the index is derived anew. */
const CHANGED_KEYS_MAX = 200_000;
const PAGE_KEYS = 512;
/** Removals that are hashed together. Many share each hash, while their nodes take more memory until then. */
const UNHASHED_KEYS_MAX = 200_000;

export class FilteredIndex {
  readonly #ledger: Ledger;
  readonly #env: LedgerEnv;
  readonly #selection: Selection;
  readonly #mutex = new Mutex();
  readonly #unwatch: readonly (() => void)[];
  /** Undefined when the index must be derived. */
  #trie: Trie | undefined;
  /** Shared keys that changed since `#trie`, or since the start of the derivation; undefined when they are not known. */
  #changed: Set<Key> | undefined;
  #isIncremental = false;
  #snapshots = 0;
  #isClosed = false;

  constructor(ledger: Ledger, env: LedgerEnv, selection: Selection) {
    this.#ledger = ledger;
    this.#env = env;
    this.#selection = selection;
    this.#unwatch = [ledger.onChange((keys) => this.#note(keys)), ledger.onReplace(() => this.reset())];
  }

  /** Whether a call of `snapshot` is in progress. */
  get isBusy(): boolean {
    return this.#snapshots > 0;
  }

  /**
   * Returns the index at the ledger's WAL position (head) at some moment during this call. `staged` are writes that were received
   * but not yet applied, and are put on top. Throws Fault once the index is closed.
   */
  snapshot(staged?: Staged): Promise<IndexSnapshot> {
    this.#snapshots += 1;
    return this.#mutex
      .run(() => this.#refresh(staged))
      .finally(() => {
        this.#snapshots -= 1;
      });
  }

  async #refresh(staged: Staged | undefined): Promise<IndexSnapshot> {
    const turn = paceOf(this.#env);
    const pace = async () => {
      await turn();
      if (this.#isClosed) throw new Fault('the Merkle index of a filter was closed');
    };
    await pace();
    for (;;) {
      const edit = this.#trie === undefined ? await this.#derive(pace) : this.#edit(this.#trie);
      const changed = this.#changed;
      if (changed === undefined) continue;
      const [head, whole] = [this.#ledger.head(), this.#ledger.trie('shared')];
      const next = new Set<Key>();
      this.#changed = next;
      this.#trie = undefined;
      for (const key of changed) {
        const keyHash = this.#hash(key);
        const valueHash = this.#selection.includes(key) ? lookup(whole, keyHash) : undefined;
        if (valueHash === undefined) edit.delete(keyHash);
        else edit.set(keyHash, valueHash);
        await pace();
      }
      const trie = edit.finish();
      if (this.#changed === next && (this.#isIncremental || next.size === 0)) this.#trie = trie;
      return this.#snapshotOf(staged ? await this.#withStaged(trie, staged, pace) : trie, head);
    }
  }

  async #withStaged(trie: Trie, staged: Staged, pace: Pace): Promise<Trie> {
    const edit = this.#edit(trie);
    for await (const { writes } of staged) {
      for (const { key, value } of writes.filter((write) => this.#selection.includes(write.key))) {
        if (value === undefined) edit.delete(this.#hash(key));
        else edit.set(this.#hash(key), this.#env.crypto.sha256(value));
        await pace();
      }
    }
    await runPaced(edit.digest(), pace);
    return edit.finish();
  }

  /** Call it when the ledger's index has changed without a write, as in a reindex. */
  reset(): void {
    this.#trie = undefined;
    this.#changed = undefined;
  }

  close(): void {
    this.#isClosed = true;
    for (const unwatch of this.#unwatch) unwatch();
  }

  #note(keys: readonly Key[]): void {
    const changed = this.#changed;
    if (changed === undefined) return;
    for (const key of keys) if (key.startsWith('shared/')) changed.add(key);
    if (
      changed.size > CHANGED_KEYS_MAX ||
      (changed.size > 0 && !this.#isIncremental && this.#trie !== undefined)
    )
      this.reset();
  }

  /** The keys that change meanwhile are noted, so the scan needs no snapshot. */
  async #derive(pace: Pace): Promise<TrieEdit> {
    this.#changed = new Set();
    const edit = this.#edit(this.#ledger.trie('shared'));
    let work = this.#selection.excluded.length;
    let hashed = 0;
    for (const { from, to } of this.#selection.excluded) {
      for (let next: Key | undefined = from; next !== undefined;) {
        const page: readonly { readonly key: Key }[] = await this.#ledger
          .begin()
          .range({ from: next, to, limit: PAGE_KEYS, keysOnly: true });
        for (const { key } of page) edit.delete(this.#hash(key));
        work += page.length;
        const last = page.length === PAGE_KEYS ? page.at(-1) : undefined;
        next = last && keyAfter(last.key);
        await pace();
        if (work - hashed < UNHASHED_KEYS_MAX) continue;
        await runPaced(edit.digest(), pace);
        hashed = work;
      }
    }
    await runPaced(edit.digest(), pace);
    this.#isIncremental = work > FEW_EXCLUDED;
    return edit;
  }

  #snapshotOf(trie: Trie, head: Head): IndexSnapshot {
    const node = (path: string) => {
      const view = viewAt(trie, path, this.#env.crypto.sha256);
      return view && trieNode('shared', path, view);
    };
    return { head, root: toHex(trie.root), count: trie.count, node };
  }

  #edit(trie: Trie): TrieEdit {
    return new TrieEdit(trie, this.#env.crypto.sha256);
  }

  #hash(key: Key): Bytes {
    return this.#env.crypto.sha256(slabUtf8(key));
  }
}
