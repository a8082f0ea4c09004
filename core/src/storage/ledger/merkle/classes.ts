/** The Merkle index is one trie for each replicated key class. */
import type { Backing, Trie } from './trie.ts';

export type ReplicatedClass = 'shared' | 'local';
export const REPLICATED_CLASSES: readonly ReplicatedClass[] = ['shared', 'local'];
export type Tries<B extends Backing = Backing> = Readonly<Record<ReplicatedClass, Trie<B>>>;
