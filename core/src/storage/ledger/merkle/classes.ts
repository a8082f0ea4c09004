/**
 * The Merkle index is one trie for each replicated key class. Keys below `shared/` go to all secondaries, and keys below `local/`
 * only to DR secondaries. A trie's `Backing` says whether its leaves are in memory or in page files.
 */
import type { Backing, Trie } from './trie.ts';

export type ReplicatedClass = 'shared' | 'local';
export const REPLICATED_CLASSES: readonly ReplicatedClass[] = ['shared', 'local'];
export type Tries<B extends Backing = Backing> = Readonly<Record<ReplicatedClass, Trie<B>>>;
