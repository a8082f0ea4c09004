/**
 * Where one generation (a complete copy of the data) stores its Merkle index: in rows beside its data (`index-rows.ts`), or in
 * the pages of the embedded store (`pages/index-pages.ts`). The index has one trie for each replicated key class. The engine's
 * `Layout` creates one for each generation.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Key } from '../../engine/engine.ts';
import type { Content } from '../content.ts';
import type { IndexWriter } from '../draft.ts';
import type { SharedIndex } from '../pages/shared-index.ts';
import type { StateMachine } from '../state-machine.ts';
import type { ReplicatedClass, Tries } from './classes.ts';
import type { GatheredClasses } from './gathered-index.ts';
import type { Backing } from './trie.ts';

/** Awaited after each step of a long piece of work, with the number of rows that the step has read. */
export type CountedPace = (rows?: number) => Promise<void>;

export interface IndexStore<B extends Backing = Backing> extends IndexWriter {
  readonly backing: B;
  /** How many rows of the engine a replicated entry takes. */
  readonly rowsPerEntry: number;
  /**
   * Loads the tries of `content` from the cheapest source that has its Merkle roots. No replicated entry may be written
   * meanwhile.
   */
  load(content: Content): Promise<LoadedIndex<B | 'memory'>>;

  /** Called after a commit that wrote `count` entries. */
  committed(count: number): void;

  /** Returns the key with this hash. Undefined if the index lacks the entry, or its row is damaged. */
  keyOf(keyClass: ReplicatedClass, keyHash: Bytes): Promise<Key | undefined>;
  /** Returns what other threads can read of the index, if anything. */
  shared(): SharedIndex | undefined;

  /** Announces a bulk load, whose entries are committed without a call to the index for each write. */
  beginBulkLoad(): void;
  /**
   * Ends a bulk load: makes the index of the `gathered` entries the current one, once its rows are stored. `writeHead` stores the
   * new Merkle roots, and runs under the commit lock.
   */
  endBulkLoad(
    machine: StateMachine,
    gathered: GatheredClasses,
    writeHead: (tries: Tries) => Promise<void>,
  ): Promise<void>;

  /** Whether its stored form matches the tries of `machine`. It needs little memory, and commits go on. */
  isIntact(machine: StateMachine, pace: CountedPace): Promise<boolean>;
  /** Returns where its stored form differs from the tries, as class and trie path. The data has just been compared. */
  damagedPaths(machine: StateMachine): Promise<readonly string[]>;

  close(): Promise<void>;
}

export type LoadedIndex<B extends Backing> = {
  /** If they lack the Merkle roots that the last commit stored, they describe the damaged data as it is. */
  readonly tries: Tries<B>;
  /** The stored form does not describe these tries, and is to be rewritten. */
  readonly isStale: boolean;
};

/** The tries that can go with a kind of index store. */
export type BackingOf<Index extends IndexStore> = Index['backing'] | 'memory';

/** An open generation. Its holder must close its index. */
export type Generation<Index extends IndexStore = IndexStore> = {
  readonly content: Content<BackingOf<Index>>;
  readonly index: Index;
};
