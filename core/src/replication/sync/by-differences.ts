/**
 * The transfer step of a Merkle sync: walks a Merkle index against the primary's, fetches the entries that differ, and deletes
 * those that the primary lacks. The index is a trie over key hashes, and "nodes" are its trie nodes. The copy needs no snapshot
 * on the primary, so the caller supplies the writes that happen meanwhile: it replays the WAL afterwards (`merkle-sync.ts`), or
 * it keeps streaming and reports each write to `streamed`.
 *
 * Invariants
 *   -    Every write happens in the connection's reader, so in the order of the frames.
 *   -    A response never overwrites a key that was streamed since its request, because the response may be the older one.
 *   -    A key is deleted only when a fetch does not find it. The nodes that were compared may be older than the stream.
 *   -    The queue is bounded however much differs: `run` copies known differences first, and `measure` discards a long queue.
 */

import { assert } from '../../base/assert.ts';
import { toHex, utf8 } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { FETCH_KEYS_MAX, SYNC_REQUESTS_MAX, TRIE_NODES_MAX } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import type { StoredWrite } from '../../storage/barrier/barrier.ts';
import type { Entry, Key } from '../../storage/engine/engine.ts';
import type { Reading, TrieNode } from '../../storage/ledger/ledger.ts';
import type { Unnumbered } from './client.ts';
import { compareAt } from './compare.ts';
import { storedBytes } from './disk-space.ts';
import type { SyncClass, TrieRequest } from './frames.ts';
import { sizeOf } from './server.ts';
import { type CopySource, Throttle } from './source.ts';

/** The local entries that the copy updates. */
export type DifferenceTarget = {
  readonly ledger: Pick<Reading, 'fetch'>;
  /** Names the keys that `node` shows and `ledger` lacks, because they are only staged. */
  readonly keysOf?: (keyHashes: ReadonlySet<string>) => Promise<readonly Key[]>;
  readonly keyClass: SyncClass;
  readonly node: (path: string) => TrieNode | undefined;
  /** Whether the primary would send this key if it had it. False for a key that a paths filter excludes. */
  readonly isOffered: (key: Key) => boolean;
  readonly write: (writes: readonly StoredWrite[]) => Promise<void>;
  /** Receives intact entries before they are overwritten or deleted. */
  readonly replaced?: ((entries: readonly Entry[]) => Promise<void>) | undefined;
  /** The reader also applies a stream, so the throttle must not hold it. */
  readonly isStreaming: boolean;
};

/** `keys` are hashes of keys. A range is a subtrie that is empty here. */
type Work =
  | { readonly kind: 'fetch' | 'drop'; readonly keys: readonly string[] }
  | { readonly kind: 'range'; readonly path: string };

/**
 * The key limit of a request that runs as one step: deletions are not split, and during a stream the throttle waits only between
 * requests.
 */
const STEP_KEYS_MAX = 1024;
/** `measure` keeps this many differences for `run`. With more, the nodes are compared twice. */
const QUEUED_KEYS_MAX = 200_000;

/** Sizes in bytes, once stored. `replaced` counts the local entries that the copy overwrites or deletes. */
export type DifferenceSize = { readonly fetched: number; readonly replaced: number };

export class DifferenceCopy {
  readonly source: CopySource<TrieRequest['kind']>;
  readonly #env: Env;
  readonly #target: DifferenceTarget;
  readonly #throttle: Throttle;
  /** Trie paths that have not been compared yet. */
  readonly #frontier: string[] = [''];
  readonly #work: Work[] = [];
  /** For each request in flight, the keys that were streamed since. */
  readonly #streamed = new Set<Set<Key>>();

  constructor(env: Env, source: CopySource<TrieRequest['kind']>, target: DifferenceTarget, signal: Signal) {
    this.source = source;
    this.#env = env;
    this.#target = target;
    this.#throttle = new Throttle(env.timers, source, signal);
  }

  /** Before `run`: finds all differences, and writes nothing. */
  async measure(): Promise<DifferenceSize> {
    const { progress } = this.source;
    const { total } = progress;
    const size = { fetched: 0, replaced: 0 };
    let isKept = true;
    while (this.#frontier.length > 0) {
      const known = this.#work.length;
      await this.#compareNext();
      await this.#addSizes(this.#work.slice(known), size);
      isKept &&= progress.total - total <= QUEUED_KEYS_MAX;
      if (!isKept) this.#work.length = 0;
      await this.#throttle.wait();
    }
    size.fetched = storedBytes(size.fetched, progress.total - total);
    if (isKept) return size;
    progress.total = total;
    this.#frontier.push('');
    return size;
  }

  async #addSizes(works: readonly Work[], size: { fetched: number; replaced: number }): Promise<void> {
    const { ledger, keyClass } = this.#target;
    const intact: Pick<Reading, 'fetch'> = {
      fetch: (_, keys) => ledger.fetch(keyClass, keys, () => undefined),
    };
    const keys = works.flatMap((work) => (work.kind === 'fetch' ? work.keys : []));
    const paths = works.flatMap((work) => (work.kind === 'range' ? work.path : []));
    for (const work of works) if ('keys' in work) size.replaced += await sizeOf(intact, keyClass, work.keys);
    while (keys.length + paths.length > 0) {
      const step = { keys: keys.splice(0, FETCH_KEYS_MAX), paths: paths.splice(0, TRIE_NODES_MAX) };
      size.fetched += (
        await this.source.primary.request({ kind: 'size-request', class: keyClass, ...step })
      ).bytes;
    }
  }

  /** Compares the indexes, and copies every difference. */
  async run(): Promise<void> {
    while (this.#work.length > 0 || this.#frontier.length > 0) {
      const batch = this.#work.splice(0, SYNC_REQUESTS_MAX);
      await (batch.length > 0 ? Promise.all(batch.map((work) => this.#perform(work))) : this.#compareNext());
      await this.#throttle.wait();
    }
  }

  /** Reports writes that arrived by the stream, so that an older response does not overwrite them. */
  streamed(writes: readonly StoredWrite[]): void {
    for (const keys of this.#streamed) for (const { key } of writes) keys.add(key);
  }

  async #compareNext(): Promise<void> {
    assert(this.#streamed.size === 0, 'nodes are compared only while nothing is being copied');
    const { primary, progress } = this.source;
    const { clock, metrics } = this.#env;
    const paths = this.#frontier.splice(-TRIE_NODES_MAX);
    const started = clock.monotonic();
    const { nodes } = await primary.request({ kind: 'nodes-request', class: this.#target.keyClass, paths });
    metrics.sample('vault.replication.rpc.client.conflicting_pages', clock.monotonic() - started);
    progress.nodesCompared += paths.length;
    const findings = paths.map((path, at) => compareAt(path, nodes[at], this.#target.node));
    this.#frontier.push(...findings.flatMap(({ descend }) => descend));
    for (const { path, count } of findings.flatMap(({ ranges }) => ranges)) {
      this.#work.push({ kind: 'range', path });
      progress.total += count;
    }
    for (const kind of ['fetch', 'drop'] as const) {
      const keys = findings.flatMap((found) => found[kind]);
      progress.total += keys.length;
      const keysMax = kind === 'drop' || this.#target.isStreaming ? STEP_KEYS_MAX : FETCH_KEYS_MAX;
      for (let at = 0; at < keys.length; at += keysMax)
        this.#work.push({ kind, keys: keys.slice(at, at + keysMax) });
    }
  }

  async #perform(work: Work): Promise<void> {
    const { ledger, keyClass, isOffered, replaced, keysOf } = this.#target;
    this.source.progress.phase = 'sync';
    switch (work.kind) {
      case 'range':
        return this.#copy({ kind: 'range-request', class: keyClass, path: work.path });
      case 'fetch':
        await replaced?.(await ledger.fetch(keyClass, work.keys, () => undefined));
        return this.#copy({ kind: 'fetch-request', class: keyClass, keys: work.keys });
      case 'drop': {
        const surplus = new Set<Key>();
        const intact = await ledger.fetch(keyClass, work.keys, (key) => {
          if (key === undefined)
            throw new Fault('the Merkle tree is damaged; the sync continues after its repair');
          surplus.add(key);
        });
        await replaced?.(intact);
        for (const { key } of intact) surplus.add(key);
        if (keysOf && surplus.size < work.keys.length)
          for (const key of await keysOf(new Set(work.keys))) surplus.add(key);
        const keys = [...surplus].filter(isOffered).map((key) => toHex(this.#env.crypto.sha256(utf8(key))));
        return this.#copy({ kind: 'fetch-request', class: keyClass, keys }, surplus);
      }
    }
  }

  /** Writes the entries of the response, and deletes those of `surplus` that it lacks. */
  async #copy(
    request: Unnumbered<'fetch-request'> | Unnumbered<'range-request'>,
    surplus = new Set<Key>(),
  ): Promise<void> {
    const { primary, progress } = this.source;
    const { clock, metrics } = this.#env;
    const started = clock.monotonic();
    const streamed = new Set<Key>();
    this.#streamed.add(streamed);
    await primary.request<typeof request.kind>(request, async ({ entries, more }) => {
      const writes: StoredWrite[] = [...entries];
      for (const { key } of entries) surplus.delete(key);
      if (!more) for (const key of surplus) writes.push({ key, value: undefined });
      await this.#target.write(writes.filter(({ key }) => !streamed.has(key)));
      progress.done += writes.length;
      this.#throttle.count(entries);
      if (more && !this.#target.isStreaming) await this.#throttle.wait();
    });
    this.#streamed.delete(streamed);
    metrics.sample('vault.replication.fetchRemoteKeys', clock.monotonic() - started);
  }
}
