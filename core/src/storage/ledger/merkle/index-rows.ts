/**
 * Stores the Merkle index as one row per entry, written in the same commit as the entry. The index is held in memory, so the
 * hooks that only paged indexes need do nothing here. It has one trie for each replicated key class, `shared/` and `local/`. A
 * generation is one complete copy of the data.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { EMPTY, equalConstantTime, text, toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Key, RowEngine, Write } from '../../engine/engine.ts';
import { readTrie } from '../apply/from-own-wal.ts';
import type { Content } from '../content.ts';
import type { LedgerEnv } from '../env.ts';
import { indexedHash, scanOnline, trieOfIndex } from '../integrity/scan.ts';
import { rowsMatch } from '../integrity/sum-check.ts';
import { differingPaths } from '../integrity/verify.ts';
import { encodeIndexRow, type RowKeys } from '../layout/rows.ts';
import type { StateMachine } from '../state-machine.ts';
import type { ReplicatedClass, Tries } from './classes.ts';
import type { GatheredClasses } from './gathered-index.ts';
import type { CountedPace, IndexStore, LoadedIndex } from './index-store.ts';
import { HASH_BYTES } from './trie.ts';

export class IndexRows implements IndexStore<'memory'> {
  readonly backing = 'memory';
  readonly rowsPerEntry = 2;
  readonly #engine: RowEngine;
  readonly #rows: RowKeys;
  readonly #env: LedgerEnv;

  constructor(engine: RowEngine, rows: RowKeys, env: LedgerEnv) {
    this.#engine = engine;
    this.#rows = rows;
    this.#env = env;
  }

  /** Returns the index store of another generation in the same engine. */
  of(rows: RowKeys): IndexRows {
    return new IndexRows(this.#engine, rows, this.#env);
  }

  /** Reads the tries into memory. `isStale` says that the rows did not match the stored Merkle roots, and must be rewritten. */
  async load(content: Content): Promise<LoadedIndex<'memory'>> {
    const read = (keyClass: ReplicatedClass) => {
      const root = content.head[`${keyClass}Root`];
      return readTrie(this.#engine, content, keyClass, this.#env, async (trie) => toHex(trie.root) === root);
    };
    const [shared, local] = [await read('shared'), await read('local')];
    return {
      tries: { shared: shared.trie, local: local.trie },
      isStale: shared.kind !== 'current' || local.kind !== 'current',
    };
  }

  note(): void {}

  rowOf(keyClass: ReplicatedClass, key: Bytes, keyHash: Bytes, valueHash: Bytes | undefined): Write {
    return { key: this.#rowAt(keyClass, keyHash), value: valueHash && encodeIndexRow(key, valueHash) };
  }

  committed(): void {}

  async keyOf(keyClass: ReplicatedClass, keyHash: Bytes): Promise<Key | undefined> {
    const key = (await this.#engine.get(this.#rowAt(keyClass, keyHash)))?.subarray(HASH_BYTES);
    return key !== undefined && equalConstantTime(this.#env.crypto.sha256(key), keyHash)
      ? text(key)
      : undefined;
  }

  /** Returns nothing, because other threads cannot read this kind of index. */
  shared(): undefined {
    return undefined;
  }

  beginBulkLoad(): void {}

  async endBulkLoad(
    machine: StateMachine,
    { shared, local }: GatheredClasses,
    writeHead: (tries: Tries) => Promise<void>,
  ): Promise<void> {
    const pace = paceOf(this.#env);
    const tries = { shared: await shared.trie(pace), local: await local.trie(pace) };
    await machine.exclusive(() => writeHead(tries));
  }

  isIntact(machine: StateMachine, pace: CountedPace): Promise<boolean> {
    return rowsMatch(machine, pace, (keyClass) => ({
      keyClass,
      prefix: this.#rows.index(keyClass),
      rowOf: (_, keyHash) => this.#rowAt(keyClass, keyHash),
      hashesOf: ({ key, value }) => {
        const keyHash = machine.sha256(value.subarray(HASH_BYTES));
        return [keyHash, key === this.#rowAt(keyClass, keyHash) ? value : EMPTY];
      },
    }));
  }

  /** Returns the trie paths at which the rows differ from the index in memory. */
  damagedPaths(machine: StateMachine): Promise<readonly string[]> {
    return scanOnline(
      machine,
      (keyClass) => trieOfIndex(this.#engine, this.#rows, keyClass, machine.sha256),
      (key) => indexedHash(machine, key),
      async (tries, content) => differingPaths(tries, content, machine),
    );
  }

  async close(): Promise<void> {}

  #rowAt(keyClass: ReplicatedClass, keyHash: Bytes): Key {
    return this.#rows.indexRow(keyClass, toHex(keyHash));
  }
}
