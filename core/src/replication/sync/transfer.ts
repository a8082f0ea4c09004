/** Walks the trie of one key class against the primary's, fetches the entries that differ, and deletes those it lacks. */

import { assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { FETCH_KEYS_MAX, SYNC_QUESTIONS_MAX, TRIE_NODES_MAX } from '../../base/limits.ts';
import { Mutex } from '../../base/mutex.ts';
import { Fault } from '../../base/refusal.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Op } from '../../storage/ledger/ledger.ts';
import { compareAt } from './compare.ts';
import type { EntriesAnswer, SyncClass } from './frames.ts';
import type { SyncOptions } from './options.ts';

/** `keys` are hashes of keys. */
type Work =
  | { readonly kind: 'fetch'; readonly keys: readonly string[] }
  | { readonly kind: 'range'; readonly path: string }
  | { readonly kind: 'drop'; readonly keys: readonly string[] };

export class Transfer {
  readonly #env: Env;
  readonly #options: SyncOptions;
  readonly #class: SyncClass;
  /** Trie paths that have not been compared yet. */
  readonly #frontier: string[] = [''];
  readonly #work: Work[] = [];
  /** Each patch is a durable commit, and they run one at a time. */
  readonly #patches = new Mutex();

  constructor(env: Env, options: SyncOptions, keyClass: SyncClass) {
    this.#env = env;
    this.#options = options;
    this.#class = keyClass;
  }

  /** Known differences are transferred before more nodes are compared, so the queue stays small however much differs. */
  async run(signal: Signal): Promise<void> {
    while (this.#work.length > 0 || this.#frontier.length > 0) {
      if (signal.aborted) throw signal.reason;
      const batch = this.#work.splice(0, SYNC_QUESTIONS_MAX);
      if (batch.length > 0) this.#options.progress.phase = 'sync';
      await (batch.length > 0 ? Promise.all(batch.map((work) => this.#perform(work))) : this.#compareNext());
    }
  }

  async #compareNext(): Promise<void> {
    assert(this.#work.length === 0, 'tries are compared only while no transfer is queued');
    const { ledger, primary, progress } = this.#options;
    const { clock, metrics } = this.#env;
    const paths = this.#frontier.splice(-TRIE_NODES_MAX);
    const started = clock.monotonic();
    const { nodes } = await primary.ask({ kind: 'nodes-request', class: this.#class, paths });
    metrics.sample('vault.replication.rpc.client.conflicting_pages', clock.monotonic() - started);
    progress.nodesCompared += paths.length;
    const findings = paths.map((path, i) => compareAt(path, nodes[i], (at) => ledger.node(this.#class, at)));
    this.#frontier.push(...findings.flatMap(({ descend }) => descend));
    for (const { path, count } of findings.flatMap(({ ranges }) => ranges)) {
      this.#work.push({ kind: 'range', path });
      progress.total += count;
    }
    const fetch = findings.flatMap((found) => found.fetch);
    const drop = findings.flatMap((found) => found.drop);
    progress.total += fetch.length + drop.length;
    for (const keys of chunks(fetch, FETCH_KEYS_MAX)) this.#work.push({ kind: 'fetch', keys });
    for (const keys of chunks(drop, FETCH_KEYS_MAX)) this.#work.push({ kind: 'drop', keys });
  }

  async #perform(work: Work): Promise<void> {
    const { ledger, primary, replaced } = this.#options;
    const { clock, metrics } = this.#env;
    const started = clock.monotonic();
    const write = ({ entries }: EntriesAnswer) => this.#write(entries);
    switch (work.kind) {
      case 'fetch':
        await replaced?.(await ledger.fetch(this.#class, work.keys, () => undefined));
        await write(await primary.ask({ kind: 'fetch-request', class: this.#class, keys: work.keys }, write));
        break;
      case 'range':
        // It covers a subtrie that is empty here, so it replaces nothing.
        await write(await primary.ask({ kind: 'range-request', class: this.#class, path: work.path }, write));
        break;
      case 'drop':
        await this.#delete(work.keys);
        break;
    }
    metrics.sample('vault.replication.fetchRemoteKeys', clock.monotonic() - started);
  }

  async #write(entries: readonly Entry[]): Promise<void> {
    if (entries.length === 0) return;
    const { progress, bytesPerSecond } = this.#options;
    await this.#patch(entries);
    const bytes = entries.reduce((sum, entry) => sum + entry.key.length + entry.value.length, 0);
    progress.bytes += bytes;
    if (bytesPerSecond > 0) await this.#env.timers.sleep((bytes * 1000) / bytesPerSecond);
  }

  async #delete(keyHashes: readonly string[]): Promise<void> {
    const keys: string[] = [];
    const intact = await this.#options.ledger.fetch(this.#class, keyHashes, (key) => {
      if (key === undefined)
        throw new Fault('the Merkle tree is damaged; the sync continues after its repair');
      keys.push(key);
    });
    await this.#options.replaced?.(intact);
    for (const { key } of intact) keys.push(key);
    if (keys.length > 0) await this.#patch(keys.map((key) => ({ key, value: undefined })));
  }

  async #patch(writes: readonly Pick<Op, 'key' | 'value'>[]): Promise<void> {
    const { ledger, progress } = this.#options;
    await this.#patches.run(() => ledger.patch(writes));
    progress.done += writes.length;
  }
}

function* chunks<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}
