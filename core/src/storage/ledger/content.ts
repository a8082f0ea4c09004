/**
 * The in-memory description of one generation, a complete copy of the ledger's data: its head (last WAL position and Merkle
 * roots), its Merkle index and its epochs. The index has one trie for the `shared/` keys and one for the `local/` keys. The
 * content is immutable: a draft (`draft.ts`) produces the next one.
 */

import { type Bytes, toHex } from '../../base/bytes.ts';
import { slabBytes } from '../../base/slab.ts';
import type { Write } from '../engine/engine.ts';
import type { Features } from './features.ts';
import { encodeDocument, RowKeys } from './layout/rows.ts';
import type { Epoch, Head, Position } from './ledger.ts';
import type { Backing } from './merkle/trie.ts';
import { EMPTY_TRIE, type Trie } from './merkle/trie.ts';

type Sha256 = (message: Bytes) => Bytes;

export type Content<B extends Backing = Backing> = {
  readonly rows: RowKeys;
  readonly head: Head;
  /** Index of the oldest retained WAL entry. */
  readonly oldest: number;
  /** A Merkle sync or a restore is in progress, so the data may be at no WAL position. */
  readonly repairing: boolean;
  /** The Merkle index did not match the head when the ledger was opened, and has not been repaired since. */
  readonly damaged: boolean;
  readonly shared: Trie<B>;
  readonly local: Trie<B>;
  readonly epochs: readonly Epoch[];
  /** The storage features in use: additions to the format that an older version would misread. */
  readonly features: Features;
};

/** The contents of the head row, the stored row that every commit rewrites to describe the generation. */
export type HeadDocument = Pick<Content, 'oldest' | 'repairing' | 'damaged'> & {
  /** 1, followed by `+` and the name of each feature in use. A version that cannot read it shows it in its error. */
  readonly format: 1 | string;
  readonly head: Head;
};

/** Position before the first WAL entry. */
export const START: Position = {
  epoch: { counter: 0, id: '0'.repeat(32) },
  index: 0,
  hash: '0'.repeat(64),
};

/** A generation with nothing in it. */
export function emptyContent(generation: number, sha256: Sha256): Content<'memory'> {
  const roots = rootsOf(EMPTY_TRIE, EMPTY_TRIE, sha256);
  return {
    rows: new RowKeys(generation),
    head: { ...START, ...roots, time: 0 },
    oldest: 1,
    repairing: false,
    damaged: false,
    shared: EMPTY_TRIE,
    local: EMPTY_TRIE,
    epochs: [],
    features: [],
  };
}

/** Merkle roots in hex; the common one is SHA-256(shared root || local root). */
export function rootsOf(
  shared: Trie,
  local: Trie,
  sha256: Sha256,
): Pick<Head, 'root' | 'sharedRoot' | 'localRoot'> {
  const both = slabBytes(64);
  both.set(shared.root);
  both.set(local.root, 32);
  return { root: toHex(sha256(both)), sharedRoot: toHex(shared.root), localRoot: toHex(local.root) };
}

/** The row that makes `content` the state of its generation. */
export function headRow(content: Content, sha256: Sha256): Write {
  const { head, oldest, repairing, damaged, features } = content;
  const format = features.length === 0 ? 1 : [1, ...features].join('+');
  const document: HeadDocument = { format, head, oldest, repairing, damaged };
  return { key: content.rows.head, value: encodeDocument(document, sha256) };
}

/** Returns the storage features that a head row names in its format. */
export function featuresIn({ format }: HeadDocument): Features {
  return String(format).split('+').slice(1);
}
