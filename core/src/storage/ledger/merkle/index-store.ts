/**
 * Where one generation stores its Merkle index: in rows beside its data (`index-rows.ts`), or in the pages of the embedded store
 * (`pages/index-pages.ts`). The engine's `Layout` makes one for each generation.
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
  /** The tries of `content`, from the cheapest source that has its Merkle roots. Nobody may write a replicated entry meanwhile. */
  load(content: Content): Promise<LoadedIndex<B | 'memory'>>;

  /** After a commit that wrote `count` entries. */
  committed(count: number): void;

  /** Undefined if the index lacks the entry, or its row is damaged. */
  keyOf(keyClass: ReplicatedClass, keyHash: Bytes): Promise<Key | undefined>;
  /** What other threads can read of it, if anything. */
  shared(): SharedIndex | undefined;

  /** Entries are about to be committed without `note`. */
  beginFilling(): void;
  /** Makes `gathered` the index, once its rows are stored. `writeHead` runs in `exclusive`. */
  endFilling(
    machine: StateMachine,
    gathered: GatheredClasses,
    writeHead: (tries: Tries) => Promise<void>,
  ): Promise<void>;

  /** Whether its stored form matches the tries of `machine`. It needs little memory, and commits go on. */
  isIntact(machine: StateMachine, pace: CountedPace): Promise<boolean>;
  /** Where it does not, as class and trie path. The data has just been compared. */
  damagedPaths(machine: StateMachine): Promise<readonly string[]>;

  close(): Promise<void>;
}

export type LoadedIndex<B extends Backing> = {
  /** If they lack the Merkle roots of the head, they describe the damaged data as it is. */
  readonly tries: Tries<B>;
  /** The stored form does not describe these tries, and is to be rewritten. */
  readonly isStale: boolean;
};

/** The tries that can go with a kind of index store. */
export type BackingOf<Index extends IndexStore> = Index['backing'] | 'memory';

/** An open generation. Whoever holds it closes its index. */
export type Generation<Index extends IndexStore = IndexStore> = {
  readonly content: Content<BackingOf<Index>>;
  readonly index: Index;
};
