/**
 * One round of a Merkle sync, while the changes keep streaming: compares the tries, fetches what differs, and deletes what
 * the primary lacks.
 *
 * The primary sends fetched entries behind all changes up to the moment at which it read them. So an entry that no change has
 * touched since the request is as it is at the current position, and for any other the stream has brought the right value.
 * One round therefore repairs every difference, however fast the primary writes.
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { SYNC_QUESTIONS_MAX, TRIE_NODES_MAX } from '../../../base/limits.ts';
import { orAborted } from '../../../base/scope.ts';
import type { StoredWrite } from '../../../storage/barrier/barrier.ts';
import type { Reading, TrieNode } from '../../../storage/ledger/ledger.ts';
import type { IndexSnapshot } from '../../../storage/ledger/merkle/partial-index.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { compareAt } from '../../sync/compare.ts';
import type { TrieRequest, TrieResponse } from '../../sync/frames.ts';
import { newProgress, type SyncProgress } from '../../sync/progress.ts';

/** Entries that one request fetches or deletes: the reader handles them in one step. */
const KEYS_PER_REQUEST = 1024;

export type RepairParts = {
  readonly env: Env;
  readonly ledger: Reading;
  readonly mine: IndexSnapshot;
  /** Whether the primary sends this key at all. */
  readonly isOffered: (key: string) => boolean;
  /** The throttle; 0 is unlimited. */
  readonly bytesPerSecond: number;
  readonly send: (request: TrieRequest) => Promise<void>;
};

/** `keys` are hashes of keys. */
type Work =
  | { readonly kind: 'fetch' | 'drop'; readonly keys: readonly string[] }
  | { readonly kind: 'range'; readonly path: string };

type Pending = {
  /** Keys that a change has written since the request. */
  readonly touched: Set<string>;
  /** Keys to delete unless the primary has them. */
  readonly doubted: Set<string>;
  readonly resolve: (nodes: readonly (TrieNode | undefined)[]) => void;
};

export class Repair {
  readonly progress: SyncProgress;
  readonly #parts: RepairParts;
  readonly #pending = new Map<number, Pending>();
  readonly #frontier: string[] = [''];
  readonly #work: Work[] = [];
  #nextId = 1;

  constructor(parts: RepairParts) {
    this.#parts = parts;
    this.progress = newProgress(parts.env.clock.monotonic());
  }

  async run(signal: Signal): Promise<void> {
    const { env, bytesPerSecond } = this.#parts;
    while (this.#work.length > 0 || this.#frontier.length > 0) {
      const batch = this.#work.splice(0, SYNC_QUESTIONS_MAX);
      const before = this.progress.bytes;
      if (batch.length === 0) await orAborted(this.#compareNext(), signal);
      else await orAborted(Promise.all(batch.map((work) => this.#perform(work))), signal);
      const pause = bytesPerSecond > 0 ? ((this.progress.bytes - before) * 1000) / bytesPerSecond : 0;
      await env.timers.sleep(pause, signal);
    }
  }

  /** The connection's reader reports every change. */
  changed(writes: readonly StoredWrite[]): void {
    for (const { touched } of this.#pending.values()) for (const { key } of writes) touched.add(key);
  }

  /** The connection's reader hands in every response, and applies the result before it reads on. */
  take(response: TrieResponse): readonly StoredWrite[] {
    const pending = this.#pending.get(response.id);
    if (pending === undefined) throw new MalformedFrame(`unsolicited ${response.kind}`);
    const { touched, doubted, resolve } = pending;
    const writes: StoredWrite[] = [];
    if (response.kind === 'entries-answer') {
      for (const entry of response.entries) {
        doubted.delete(entry.key);
        this.progress.bytes += entry.key.length + entry.value.length;
        writes.push(entry);
      }
      if (!response.more) for (const key of doubted) writes.push({ key, value: undefined });
      this.progress.done += writes.length;
    }
    if (response.kind === 'nodes-answer' || !response.more) {
      this.#pending.delete(response.id);
      resolve(response.kind === 'nodes-answer' ? response.nodes : []);
    }
    return writes.filter(({ key }) => !touched.has(key));
  }

  async #compareNext(): Promise<void> {
    const { progress } = this;
    const paths = this.#frontier.splice(-TRIE_NODES_MAX);
    const nodes = await this.#ask((id) => ({ kind: 'nodes-request', id, class: 'shared', paths }));
    progress.nodesCompared += paths.length;
    const findings = paths.map((path, at) => compareAt(path, nodes[at], this.#parts.mine.node));
    this.#frontier.push(...findings.flatMap(({ descend }) => descend));
    for (const { path, count } of findings.flatMap(({ ranges }) => ranges)) {
      this.#work.push({ kind: 'range', path });
      progress.total += count;
    }
    for (const kind of ['fetch', 'drop'] as const) {
      const keys = findings.flatMap((found) => found[kind]);
      progress.total += keys.length;
      for (let at = 0; at < keys.length; at += KEYS_PER_REQUEST)
        this.#work.push({ kind, keys: keys.slice(at, at + KEYS_PER_REQUEST) });
    }
  }

  async #perform(work: Work): Promise<void> {
    const { ledger, env, isOffered } = this.#parts;
    this.progress.phase = 'sync';
    if (work.kind === 'range') {
      await this.#ask((id) => ({ kind: 'range-request', id, class: 'shared', path: work.path }));
      return;
    }
    // The primary's trie may be older than the stream, so a key is deleted only when a fetch does not find it.
    const doubted: string[] = [];
    const doubt = (key: string | undefined) => void (key && doubted.push(key));
    if (work.kind === 'drop')
      for (const { key } of await ledger.fetch('shared', work.keys, doubt)) doubt(key);
    const keys =
      work.kind === 'fetch'
        ? work.keys
        : doubted.filter(isOffered).map((key) => toHex(env.crypto.sha256(utf8(key))));
    await this.#ask((id) => ({ kind: 'fetch-request', id, class: 'shared', keys }), doubted);
  }

  async #ask(request: (id: number) => TrieRequest, doubted: readonly string[] = []) {
    const id = this.#nextId++;
    const { promise, resolve } = Promise.withResolvers<readonly (TrieNode | undefined)[]>();
    this.#pending.set(id, { touched: new Set(), doubted: new Set(doubted), resolve });
    await this.#parts.send(request(id));
    return promise;
  }
}
