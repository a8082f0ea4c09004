/**
 * The Merkle index of one key class: an adaptive hash trie over (SHA-256 of key, SHA-256 of value).
 *
 * It branches 16 ways by the hex digits of the key hash. A node with at most 32 entries is a leaf; with more it is an inner node.
 * So its shape, and with it the root hash, follows from the contents alone, in whatever order they came.
 *
 *   leaf  SHA-256(0x00 || key hash || value hash || ... in order of key hashes)
 *   inner SHA-256(0x01 || 16 child hashes), zeros for a child with nothing in it
 *   root of an empty trie: zeros
 *
 * A parent hashes its children (never XOR: correlated differences cancel). A trie is never changed: an edit copies the path it
 * touches, so that readers see a consistent trie while a commit is in progress, and a commit that fails is simply forgotten.
 *
 * Leaves are plain byte arrays of 64 bytes an entry: the trie of millions of entries is nearly only payload. An array costs some
 * 200 bytes besides, so an inner node over small leaves is packed into one array, called a twig.
 *
 * In the embedded store only what has changed since a checkpoint is in these forms. The rest is `Stored`, and is read from pages
 * when it is needed: then every function here may throw what `StoredLeaves` throws.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, toHex } from '../../../base/bytes.ts';
import { runSync, type Steps } from '../../../base/pace.ts';

export const LEAF_ENTRIES_MAX = 32;
export const HASH_BYTES = 32;
export const ENTRY_BYTES: number = 2 * HASH_BYTES;
/** One for each first byte of a key hash. */
export const BUCKETS = 256;
const BRANCHES = 16;
const LEAF_BYTES_MAX = LEAF_ENTRIES_MAX * ENTRY_BYTES;
const HASHES_BYTES = BRANCHES * HASH_BYTES;
/** An edit copies a whole twig: 8 KiB at most. */
const TWIG_ENTRIES_MAX = 128;
/**
 * From this depth on a twig holds up to 16 full leaves. As separate arrays they would be a million objects for the garbage
 * collector.
 */
const FULL_TWIGS_DEPTH = 4;
/** Entries that a builder hashes in one step: about a millisecond. */
const STEP_ENTRIES_MAX = 1024;
const ZERO_HASH: Bytes = new Uint8Array(HASH_BYTES);
const EMPTY_LEAF: Bytes = new Uint8Array(0);

type Sha256 = (message: Bytes) => Bytes;

class Inner {
  readonly depth: number;
  /** By hex digit. */
  readonly children: (TrieTop | undefined)[];
  /** The children's hashes, where `stale` does not say otherwise. */
  readonly hashes: Bytes;
  count: number;
  /** A bit for each child whose hash must be recomputed. */
  stale: number;
  /** The edit that may change this node in place. */
  owner: object | undefined;

  constructor(
    depth: number,
    children: (TrieTop | undefined)[],
    hashes: Bytes,
    count: number,
    stale: number,
    owner: object | undefined,
  ) {
    this.depth = depth;
    this.children = children;
    this.hashes = hashes;
    this.count = count;
    this.stale = stale;
    this.owner = owner;
  }
}

/** A trie in pages. It never changes. A node has a prefix of `depth` hex digits, and the nodes at `this.depth` are the pages. */
export interface StoredLeaves {
  readonly depth: number;
  count(depth: number, prefix: number): number;
  /** The hashes of `count` neighboring nodes. Zeros where the trie has no node. */
  hashes(depth: number, prefix: number, count?: number): Bytes;
  /** The entries below a node. The result may be a view of `buffer`, which is long enough. */
  entries(depth: number, prefix: number, buffer?: Bytes): Bytes;
  lookup(keyHash: Bytes): Bytes | undefined;
  /** `lookup`, without blocking the thread on the disk. */
  find(keyHash: Bytes): Promise<Bytes | undefined>;
}

/** A node that is unchanged from its pages. */
class Stored {
  readonly pages: StoredLeaves;
  readonly depth: number;
  readonly prefix: number;

  constructor(pages: StoredLeaves, depth: number, prefix: number) {
    this.pages = pages;
    this.depth = depth;
    this.prefix = prefix;
  }
}

/** The owner of inner nodes that no edit has made. */
const NOBODY: object = Object.freeze({});

/** A leaf is its entries in order. A twig is longer than any leaf: 16 child hashes, then all entries below it. */
type TrieTop = Inner | Bytes | Stored;

/** Where the leaves of a trie are. A trie with leaves in pages is usable only together with the files of its generation. */
export type Backing = 'memory' | 'pages';

export type Trie<B extends Backing = Backing> = {
  readonly backing: B;
  readonly top: TrieTop;
  /** 32 bytes. */
  readonly root: Bytes;
  readonly count: number;
};

export const EMPTY_TRIE: Trie<'memory'> = { backing: 'memory', top: EMPTY_LEAF, root: ZERO_HASH, count: 0 };

export function storedTrie(pages: StoredLeaves): Trie {
  const count = pages.count(0, 0);
  if (count === 0) return EMPTY_TRIE;
  return { backing: 'pages', top: new Stored(pages, 0, 0), root: pages.hashes(0, 0).slice(), count };
}

/** A node of a trie, as a checkpoint needs it. `stored` is a node of the pages that it may reuse. */
export type TriePart = { readonly depth: number; readonly prefix: number; readonly hash: Bytes } & (
  | { readonly kind: 'inner' | 'stored' }
  | { readonly kind: 'entries'; readonly entries: Bytes }
);

/** A view of the subtree at one path. */
export type TrieView = {
  readonly hash: Bytes;
  readonly count: number;
  /** For an inner node: those of its 16 children that are not empty. */
  readonly children: readonly { readonly digit: number; readonly hash: Bytes; readonly count: number }[];
  /** For a leaf: its entries in order, 64 bytes each; undefined for an inner node. */
  readonly entries: Bytes | undefined;
};

/** The value hash stored for `keyHash`, as a view that must not be changed. */
export function lookup(trie: Trie, keyHash: Bytes): Bytes | undefined {
  return lookupBelow(trie.top, keyHash);
}

/** `lookup` for a reader, which waits for a page without blocking the thread. */
export function find(trie: Trie, keyHash: Bytes): Bytes | undefined | Promise<Bytes | undefined> {
  const node = lowest(trie.top, keyHash);
  return node instanceof Stored ? node.pages.find(keyHash) : node && valueHashIn(entriesIn(node), keyHash);
}

/** `lookup` in the sorted entries of a leaf or a page. */
export function valueHashIn(entries: Bytes, keyHash: Bytes): Bytes | undefined {
  const at = position(entries, keyHash);
  return at < 0 ? undefined : entries.subarray(at * ENTRY_BYTES + HASH_BYTES, (at + 1) * ENTRY_BYTES);
}

/**
 * The part of `trie` below `path` (hex digits) as the node that holds just that part; undefined when nothing
 * is there. A path that ends inside a leaf gives a leaf of the entries that begin with it.
 */
export function viewAt(trie: Trie, path: string, sha256: Sha256): TrieView | undefined {
  let node: Inner | Bytes | undefined = unfolded(loaded(trie.top, sha256), 0);
  let hash: Bytes = trie.root;
  for (let depth = 0; depth < path.length && node instanceof Inner; depth++) {
    const digit = Number.parseInt(path.charAt(depth), 16);
    hash = childHash(node, digit);
    const child: TrieTop | undefined = node.children[digit];
    node = child && unfolded(loaded(child, sha256), depth + 1);
  }
  if (node === undefined) return undefined;
  if (node instanceof Inner) return innerView(node, hash);
  const entries = below(node, path);
  if (entries.length === 0) return undefined;
  const whole = entries.length === node.length;
  return {
    hash: whole ? hash : leafHash(entries, sha256),
    count: entries.length / ENTRY_BYTES,
    children: [],
    entries,
  };
}

/** Paths of the highest leaves and empty places at which two tries differ. */
export function differences(a: Trie, b: Trie, sha256: Sha256): readonly string[] {
  const paths: string[] = [];
  const compare = (path: string): void => {
    const left = viewAt(a, path, sha256);
    const right = viewAt(b, path, sha256);
    if (left === undefined && right === undefined) return;
    if (left !== undefined && right !== undefined && equal(left.hash, right.hash)) return;
    if (left?.entries === undefined && right?.entries === undefined && left && right) {
      for (let digit = 0; digit < BRANCHES; digit++) compare(path + digit.toString(16));
    } else {
      paths.push(path);
    }
  };
  compare('');
  return paths;
}

/** The nodes of `trie` down to `depth`, each before its children, in the order of their prefixes. */
export function* partsOf(
  trie: Trie,
  depth: number,
  reused: StoredLeaves | undefined,
  sha256: Sha256,
): Generator<TriePart> {
  const waiting = [{ top: trie.top, level: 0, prefix: 0, hash: trie.root }];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const { top, level, prefix, hash } = next;
    if (top instanceof Stored && top.pages === reused) {
      yield { kind: 'stored', depth: level, prefix, hash };
      continue;
    }
    const node = level === depth ? top : unfolded(loaded(top, sha256), level);
    if (level === depth || !(node instanceof Inner)) {
      yield { kind: 'entries', depth: level, prefix, hash, entries: entriesBelow(node) };
      continue;
    }
    yield { kind: 'inner', depth: level, prefix, hash };
    for (let digit = BRANCHES - 1; digit >= 0; digit--) {
      const child = node.children[digit];
      if (child !== undefined)
        waiting.push({
          top: child,
          level: level + 1,
          prefix: BRANCHES * prefix + digit,
          hash: childHash(node, digit),
        });
    }
  }
}

/** Returns the same trie, with every part that `pages` also have replaced by a `Stored` node. It refers to no other pages. */
export function* rebased(trie: Trie, pages: StoredLeaves, sha256: Sha256): Steps<Trie> {
  /** Rebases a node that differs from the pages. Most of its children do not, and cost only a comparison. */
  function* rebuilt(top: TrieTop, depth: number, prefix: number): Steps<TrieTop> {
    const node = loaded(top, sha256);
    if (!(node instanceof Inner)) return node;
    assert(node.stale === 0, 'trie: reads a hash that is not computed yet');
    const first = BRANCHES * prefix;
    const stored = depth < pages.depth ? pages.hashes(depth + 1, first, BRANCHES) : undefined;
    const children = node.children.slice();
    for (let digit = 0; digit < BRANCHES; digit++) {
      const child = children[digit];
      if (child === undefined) continue;
      const at = digit * HASH_BYTES;
      if (stored !== undefined && compareAt(node.hashes, at, stored, at) === 0)
        children[digit] = new Stored(pages, depth + 1, first + digit);
      else children[digit] = yield* rebuilt(child, depth + 1, first + digit);
    }
    yield;
    return new Inner(depth, children, node.hashes.slice(), node.count, 0, NOBODY);
  }
  if (trie.count === 0) return EMPTY_TRIE;
  if (equal(trie.root, pages.hashes(0, 0))) return storedTrie(pages);
  return { ...trie, backing: 'pages', top: yield* rebuilt(trie.top, 0, 0) };
}

const editedPage = new Uint8Array(TWIG_ENTRIES_MAX * ENTRY_BYTES);

/** Changes to a trie. The trie it started from stays as it is; `finish` gives the new one. */
export class TrieEdit<B extends Backing = Backing> {
  readonly #sha256: Sha256;
  #owner: object = {};
  #top: TrieTop;
  #finished: Trie<B>;
  /** What the last `#set` has replaced. */
  #replaced: Bytes | undefined;

  constructor(trie: Trie<B>, sha256: Sha256) {
    this.#top = trie.top;
    this.#finished = trie;
    this.#sha256 = sha256;
  }

  /** As `lookup`, with the changes made so far. */
  get(keyHash: Bytes): Bytes | undefined {
    return lookupBelow(this.#top, keyHash);
  }

  /** Returns the value hash that it replaces, as `delete` does. */
  set(keyHash: Bytes, valueHash: Bytes): Bytes | undefined {
    assert(keyHash.length === HASH_BYTES && valueHash.length === HASH_BYTES, 'trie: hash of a wrong length');
    this.#replaced = undefined;
    this.#top = this.#set(this.#top, keyHash, valueHash, 0);
    return this.#replaced;
  }

  delete(keyHash: Bytes): Bytes | undefined {
    const was = this.get(keyHash);
    if (was !== undefined) this.#top = this.#delete(this.#top, keyHash, 0) ?? EMPTY_LEAF;
    return was;
  }

  /** Hashes the changes so far, a 256th in each step, so that `finish` has little left to do. */
  digest(): Steps<void> {
    return refreshBelow(this.#top, this.#sha256);
  }

  /** The trie with all changes so far. The edit may go on without touching it. */
  finish(): Trie<B> {
    if (this.#top !== this.#finished.top) {
      this.#finished = finished(this.#finished.backing, this.#top, this.#sha256);
      this.#owner = {};
    }
    return this.#finished;
  }

  #set(top: TrieTop | undefined, keyHash: Bytes, valueHash: Bytes, depth: number): TrieTop {
    if (top === undefined) return withEntry(EMPTY_LEAF, 0, keyHash, valueHash);
    if (top instanceof Stored && depth === top.pages.depth && countOf(top) < TWIG_ENTRIES_MAX)
      return this.#setInPage(top, keyHash, valueHash);
    const compact = loaded(top, this.#sha256);
    const twig = compact instanceof Inner ? undefined : this.#setInTwig(compact, keyHash, valueHash, depth);
    if (twig !== undefined) return twig;
    const node = unfolded(compact, depth);
    if (node instanceof Inner) {
      const own = this.#own(node);
      const digit = digitAt(keyHash, depth);
      const child = own.children[digit];
      own.children[digit] = this.#set(child, keyHash, valueHash, depth + 1);
      if (this.#replaced === undefined) own.count += 1;
      own.stale |= 1 << digit;
      return own;
    }
    const at = position(node, keyHash);
    if (at < 0) return this.#grown(withEntry(node, -at - 1, keyHash, valueHash), depth);
    return this.#withValue(node, at * ENTRY_BYTES + HASH_BYTES, valueHash);
  }

  #withValue(node: Bytes, offset: number, valueHash: Bytes): Bytes {
    this.#replaced = node.subarray(offset, offset + HASH_BYTES);
    const changed = node.slice();
    changed.set(valueHash, offset);
    return changed;
  }

  /** Nearly every change to a large store is the first to its page. It allocates only the result. */
  #setInPage({ pages, depth, prefix }: Stored, keyHash: Bytes, valueHash: Bytes): TrieTop {
    const entries = pages.entries(depth, prefix, editedPage);
    if (entries.buffer !== editedPage.buffer) editedPage.set(entries);
    const at = position(entries, keyHash);
    const offset = (at < 0 ? -at - 1 : at) * ENTRY_BYTES;
    if (at < 0) editedPage.copyWithin(offset + ENTRY_BYTES, offset, entries.length);
    else this.#replaced = editedPage.slice(offset + HASH_BYTES, offset + ENTRY_BYTES);
    editedPage.set(keyHash, offset);
    editedPage.set(valueHash, offset + HASH_BYTES);
    return foldedNodeOf(
      editedPage.subarray(0, entries.length + (at < 0 ? ENTRY_BYTES : 0)),
      depth,
      this.#sha256,
    );
  }

  /** Changes a twig with one copy and one hash. Undefined for a leaf, and for a twig that may outgrow its form. */
  #setInTwig(twig: Bytes, keyHash: Bytes, valueHash: Bytes, depth: number): Bytes | undefined {
    if (!isTwig(twig) || !fitsTwig(countOf(twig) + 1, depth)) return undefined;
    const digit = digitAt(keyHash, depth);
    let from = HASHES_BYTES;
    while (from < twig.length && digitAt(twig, depth, from) < digit) from += ENTRY_BYTES;
    let to = from;
    while (to < twig.length && digitAt(twig, depth, to) === digit) to += ENTRY_BYTES;
    if (to - from === LEAF_BYTES_MAX) return undefined;
    const at = position(twig.subarray(from, to), keyHash);
    // The hashes at the front are as long as eight entries.
    const changed =
      at < 0
        ? withEntry(twig, from / ENTRY_BYTES - at - 1, keyHash, valueHash)
        : this.#withValue(twig, from + at * ENTRY_BYTES + HASH_BYTES, valueHash);
    const leaf = changed.subarray(from, to + changed.length - twig.length);
    changed.set(leafHash(leaf, this.#sha256), digit * HASH_BYTES);
    return changed;
  }

  #delete(compact: TrieTop, keyHash: Bytes, depth: number): TrieTop | undefined {
    const node = unfolded(loaded(compact, this.#sha256), depth);
    if (node instanceof Inner) {
      const own = this.#own(node);
      const digit = digitAt(keyHash, depth);
      const child = own.children[digit];
      assert(child !== undefined, 'trie: deletes what is not there');
      own.children[digit] = this.#delete(child, keyHash, depth + 1);
      own.count -= 1;
      own.stale |= 1 << digit;
      return own.count > LEAF_ENTRIES_MAX ? own : joined(own);
    }
    const at = position(node, keyHash);
    assert(at >= 0, 'trie: deletes what is not there');
    if (node.length === ENTRY_BYTES) return undefined;
    const rebuilt = new Uint8Array(node.length - ENTRY_BYTES);
    rebuilt.set(node.subarray(0, at * ENTRY_BYTES));
    rebuilt.set(node.subarray((at + 1) * ENTRY_BYTES), at * ENTRY_BYTES);
    return rebuilt;
  }

  /** A leaf with one entry more, or the inner node that it becomes. */
  #grown(leaf: Bytes, depth: number): TrieTop {
    if (leaf.length <= LEAF_BYTES_MAX) return leaf;
    const children = byDigit(leaf, depth).map((part) => part && this.#grown(part, depth + 1));
    return inner(children, depth, this.#owner);
  }

  #own(node: Inner): Inner {
    if (node.owner === this.#owner) return node;
    // Views would retain all of a large twig if the node is not folded again.
    const isLargeTwig = node.owner === undefined && node.count >= TWIG_ENTRIES_MAX;
    const children = isLargeTwig ? node.children.map((leaf) => leaf && joined(leaf)) : node.children.slice();
    return new Inner(node.depth, children, node.hashes.slice(), node.count, node.stale, this.#owner);
  }
}

/**
 * Builds a trie from entries that come in order of their key hashes, as rows of the index do: without the
 * copies of an edit, and holding one 256th of the entries twice at a time. Each bucket is hashed when it is
 * complete, so no step takes long.
 */
export class TrieBuilder {
  readonly #sha256: Sha256;
  readonly #owner: object = {};
  readonly #buckets: (TrieTop | undefined)[] = new Array(BUCKETS).fill(undefined);
  #bucket = 0;
  #packedUpTo = -1;
  #entries: Bytes = new Uint8Array(LEAF_ENTRIES_MAX * ENTRY_BYTES);
  #length = 0;

  constructor(sha256: Sha256) {
    this.#sha256 = sha256;
  }

  add(keyHash: Bytes, valueHash: Bytes): void {
    assert(keyHash.length === HASH_BYTES && valueHash.length === HASH_BYTES, 'trie: hash of a wrong length');
    const bucket = keyHash[0] as number;
    if (bucket !== this.#bucket) {
      assert(bucket > this.#bucket, 'trie: entries are built in order');
      if (this.#length > 0) this.#closeBucket();
      this.#bucket = bucket;
    }
    if (this.#length === this.#entries.length) {
      const grown = new Uint8Array(2 * this.#entries.length);
      grown.set(this.#entries);
      this.#entries = grown;
    }
    this.#entries.set(keyHash, this.#length);
    this.#entries.set(valueHash, this.#length + HASH_BYTES);
    this.#length += ENTRY_BYTES;
  }

  /**
   * Adds packed entries, 64 bytes each, that are sorted and share the first byte of their key hash. Returns false, and adds
   * nothing, if they are not.
   */
  *addPacked(entries: Bytes): Steps<boolean> {
    const bucket = entries[0];
    if (bucket === undefined || entries.length % ENTRY_BYTES !== 0 || bucket <= this.#packedUpTo)
      return false;
    for (let at = ENTRY_BYTES; at < entries.length; at += ENTRY_BYTES) {
      if (entries[at] !== bucket || compareAt(entries, at - ENTRY_BYTES, entries, at) >= 0) return false;
    }
    this.#packedUpTo = bucket;
    this.#buckets[bucket] = yield* this.#built(entries, 2);
    return true;
  }

  finish(): Trie<'memory'> {
    if (this.#length > 0) this.#closeBucket();
    const level: (TrieTop | undefined)[] = [];
    for (let at = 0; at < this.#buckets.length; at += BRANCHES) {
      level.push(above(this.#buckets.slice(at, at + BRANCHES), 1, this.#owner));
    }
    return finished('memory', above(level, 0, this.#owner) ?? EMPTY_LEAF, this.#sha256);
  }

  #closeBucket(): void {
    this.#buckets[this.#bucket] = runSync(this.#built(this.#entries.subarray(0, this.#length), 2));
    this.#length = 0;
  }

  /** Builds the node at `depth` from `entries`, hashed and folded. */
  *#built(entries: Bytes, depth: number): Steps<TrieTop> {
    if (entries.length <= STEP_ENTRIES_MAX * ENTRY_BYTES) return foldedNodeOf(entries, depth, this.#sha256);
    const children: (TrieTop | undefined)[] = [];
    for (const part of byDigit(entries, depth)) {
      children.push(part && (yield* this.#built(part, depth + 1)));
      yield;
    }
    const node = inner(children, depth, this.#owner);
    refresh(node, this.#sha256);
    return node;
  }
}

function finished<B extends Backing>(backing: B, top: TrieTop, sha256: Sha256): Trie<B> {
  return { backing, top, root: hashOf(top, sha256), count: countOf(top) };
}

/** Builds the node at `depth` from a copy of `entries`, hashed and folded. */
function foldedNodeOf(entries: Bytes, depth: number, sha256: Sha256): Inner | Bytes {
  if (entries.length <= LEAF_BYTES_MAX) return entries.slice();
  const parts = byDigit(entries, depth);
  if (!fitsTwig(entries.length / ENTRY_BYTES, depth) || !parts.every(isLeafOrEmpty)) {
    const node = inner(
      parts.map((part) => part && foldedNodeOf(part, depth + 1, sha256)),
      depth,
      NOBODY,
    );
    refresh(node, sha256);
    return node;
  }
  const twig = new Uint8Array(HASHES_BYTES + entries.length);
  for (let digit = 0; digit < BRANCHES; digit++)
    twig.set(leafHash(parts[digit] ?? EMPTY_LEAF, sha256), digit * HASH_BYTES);
  twig.set(entries, HASHES_BYTES);
  return twig;
}

/** Views of `entries`, one for each value of their digit number `depth`. */
function byDigit(entries: Bytes, depth: number): (Bytes | undefined)[] {
  const parts: (Bytes | undefined)[] = [];
  let begin = 0;
  for (let digit = 0; digit < BRANCHES; digit++) {
    let end = begin;
    while (end < entries.length && digitAt(entries, depth, end) === digit) end += ENTRY_BYTES;
    parts.push(begin === end ? undefined : entries.subarray(begin, end));
    begin = end;
  }
  return parts;
}

function isLeafOrEmpty(node: TrieTop | undefined): boolean {
  return node === undefined || !(node instanceof Inner || node instanceof Stored || isTwig(node));
}

function fitsTwig(entries: number, depth: number): boolean {
  return entries <= TWIG_ENTRIES_MAX || depth >= FULL_TWIGS_DEPTH;
}

function isTwig(node: Bytes): boolean {
  return node.length > LEAF_BYTES_MAX;
}

/** Returns the compact in-memory form of a node whose hashes are computed. */
function folded<Node extends TrieTop>(node: Node): Node | Bytes {
  if (!(node instanceof Inner) || !fitsTwig(node.count, node.depth) || !node.children.every(isLeafOrEmpty))
    return node;
  const twig = new Uint8Array(HASHES_BYTES + node.count * ENTRY_BYTES);
  twig.set(node.hashes);
  copyEntries(node, twig, HASHES_BYTES);
  return twig;
}

/** Loads a stored node into the in-memory form. Its children stay stored if they are at or above the level of the pages. */
function loaded(node: TrieTop, sha256: Sha256): Inner | Bytes {
  if (!(node instanceof Stored)) return node;
  const { pages, depth, prefix } = node;
  const count = pages.count(depth, prefix);
  if (count <= LEAF_ENTRIES_MAX) return pages.entries(depth, prefix);
  if (depth === pages.depth) return foldedNodeOf(pages.entries(depth, prefix), depth, sha256);
  const children: (Stored | undefined)[] = [];
  for (let below = BRANCHES * prefix; children.length < BRANCHES; below++)
    children.push(pages.count(depth + 1, below) === 0 ? undefined : new Stored(pages, depth + 1, below));
  return new Inner(depth, children, pages.hashes(depth + 1, BRANCHES * prefix, BRANCHES), count, 0, NOBODY);
}

/** Expands a twig to the inner node that it represents, which no edit owns. Other nodes are returned unchanged. */
function unfolded(node: Inner | Bytes, depth: number): Inner | Bytes {
  if (node instanceof Inner || !isTwig(node)) return node;
  return new Inner(
    depth,
    byDigit(entriesIn(node), depth),
    node.subarray(0, HASHES_BYTES),
    countOf(node),
    0,
    undefined,
  );
}

function entriesIn(node: Bytes): Bytes {
  return isTwig(node) ? node.subarray(HASHES_BYTES) : node;
}

/** Returns the parent of 16 children, or one leaf if they have few entries in all. */
function above(children: (TrieTop | undefined)[], depth: number, owner: object): TrieTop | undefined {
  const node = inner(children, depth, owner);
  if (node.count > LEAF_ENTRIES_MAX) return node;
  return node.count === 0 ? undefined : joined(node);
}

function inner(children: (TrieTop | undefined)[], depth: number, owner: object): Inner {
  const count = children.reduce((sum, child) => sum + countOf(child), 0);
  return new Inner(depth, children, new Uint8Array(HASHES_BYTES), count, 0xffff, owner);
}

/** The entries below `node` in one array. */
function joined(node: TrieTop): Bytes {
  const entries = new Uint8Array(countOf(node) * ENTRY_BYTES);
  copyEntries(node, entries, 0);
  return entries;
}

/** Like `joined`, but without a copy where possible. The result must not be changed. */
function entriesBelow(node: TrieTop): Bytes {
  if (node instanceof Inner) return joined(node);
  return node instanceof Stored ? node.pages.entries(node.depth, node.prefix) : entriesIn(node);
}

/** Copies the entries below `node`, and returns the offset in `target` after the last one. */
function copyEntries(node: TrieTop, target: Bytes, from: number): number {
  if (node instanceof Inner) {
    let at = from;
    for (const child of node.children) if (child !== undefined) at = copyEntries(child, target, at);
    return at;
  }
  const entries = entriesBelow(node);
  target.set(entries, from);
  return from + entries.length;
}

function lookupBelow(top: TrieTop, keyHash: Bytes): Bytes | undefined {
  const node = lowest(top, keyHash);
  return node instanceof Stored ? node.pages.lookup(keyHash) : node && valueHashIn(entriesIn(node), keyHash);
}

function lowest(top: TrieTop, keyHash: Bytes): Bytes | Stored | undefined {
  let node: TrieTop | undefined = top;
  for (let depth = 0; node instanceof Inner; depth++) node = node.children[digitAt(keyHash, depth)];
  return node;
}

function innerView(node: Inner, hash: Bytes): TrieView {
  const children: { digit: number; hash: Bytes; count: number }[] = [];
  for (let digit = 0; digit < BRANCHES; digit++) {
    const child = node.children[digit];
    if (child !== undefined) children.push({ digit, hash: childHash(node, digit), count: countOf(child) });
  }
  return { hash, count: node.count, children, entries: undefined };
}

function childHash(node: Inner, digit: number): Bytes {
  assert((node.stale & (1 << digit)) === 0, 'trie: reads a hash that is not computed yet');
  return node.hashes.subarray(digit * HASH_BYTES, (digit + 1) * HASH_BYTES);
}

/** The hash of a node, computing what is stale below it. */
function hashOf(node: TrieTop, sha256: Sha256): Bytes {
  if (node instanceof Stored) return node.pages.hashes(node.depth, node.prefix);
  if (node instanceof Inner) {
    refresh(node, sha256);
    return innerHash(node.hashes, sha256);
  }
  return isTwig(node) ? tagged(1, node.subarray(0, HASHES_BYTES), sha256) : leafHash(node, sha256);
}

/** Computes the hashes of the children that changed, and folds those children. */
function refresh(node: Inner, sha256: Sha256): void {
  for (let digit = 0; digit < BRANCHES; digit++) {
    if ((node.stale & (1 << digit)) === 0) continue;
    const child = node.children[digit];
    node.hashes.set(child === undefined ? ZERO_HASH : hashOf(child, sha256), digit * HASH_BYTES);
    node.children[digit] = child && folded(child);
  }
  node.stale = 0;
}

function* refreshBelow(node: TrieTop, sha256: Sha256): Steps<void> {
  for (const child of node instanceof Inner && node.depth < 2 ? node.children : []) {
    if (!(child instanceof Inner) || child.stale === 0) continue;
    yield* refreshBelow(child, sha256);
    refresh(child, sha256);
    yield;
  }
}

function leafHash(entries: Bytes, sha256: Sha256): Bytes {
  return entries.length === 0 ? ZERO_HASH : tagged(0, entries, sha256);
}

/** A scratch buffer that is refilled for each hash, so that a node's bytes are not allocated twice. */
const scratch = new Uint8Array(1 + LEAF_ENTRIES_MAX * ENTRY_BYTES);
/** Views of `scratch`, by the number of entries after the tag. */
const MESSAGES = Array.from({ length: LEAF_ENTRIES_MAX + 1 }, (_, count) =>
  scratch.subarray(0, 1 + count * ENTRY_BYTES),
);

/** Returns the hash of the node at `depth` that has exactly these sorted entries. */
export function hashOfEntries(entries: Bytes, depth: number, sha256: Sha256): Bytes {
  return hashOf(entries.length <= LEAF_BYTES_MAX ? entries : foldedNodeOf(entries, depth, sha256), sha256);
}

/** Returns the hash of an inner node, from the hashes of its 16 children. */
export function innerHash(hashes: Bytes, sha256: Sha256): Bytes {
  return tagged(1, hashes, sha256);
}

function tagged(tag: number, payload: Bytes, sha256: Sha256): Bytes {
  scratch[0] = tag;
  scratch.set(payload, 1);
  return sha256(MESSAGES[payload.length / ENTRY_BYTES] as Bytes);
}

function countOf(node: TrieTop | undefined): number {
  if (node === undefined) return 0;
  if (node instanceof Inner) return node.count;
  if (node instanceof Stored) return node.pages.count(node.depth, node.prefix);
  return (node.length - (isTwig(node) ? HASHES_BYTES : 0)) / ENTRY_BYTES;
}

/** Hex digit number `depth` of the hash that begins at `offset`. */
function digitAt(bytes: Bytes, depth: number, offset = 0): number {
  const byte = bytes[offset + (depth >> 1)] as number;
  return (depth & 1) === 0 ? byte >> 4 : byte & 15;
}

/** Returns the position of `keyHash` among the entries of a leaf, or -(its insertion point) - 1. */
export function position(leaf: Bytes, keyHash: Bytes): number {
  let low = 0;
  let high = leaf.length / ENTRY_BYTES - 1;
  while (low <= high) {
    const middle = (low + high) >> 1;
    const order = compareAt(leaf, middle * ENTRY_BYTES, keyHash);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return -low - 1;
}

/** Compares the hash at `at` in `a` with the one at `offset` in `b`. */
export function compareAt(a: Bytes, at: number, b: Bytes, offset = 0): number {
  for (let i = 0; i < HASH_BYTES; i++) {
    const difference = (a[at + i] as number) - (b[offset + i] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}

function withEntry(leaf: Bytes, at: number, keyHash: Bytes, valueHash: Bytes): Bytes {
  const grown = new Uint8Array(leaf.length + ENTRY_BYTES);
  const offset = at * ENTRY_BYTES;
  grown.set(leaf);
  grown.copyWithin(offset + ENTRY_BYTES, offset, leaf.length);
  grown.set(keyHash, offset);
  grown.set(valueHash, offset + HASH_BYTES);
  return grown;
}

/** The entries of a leaf whose key hash begins with `path`. They are contiguous. */
function below(leaf: Bytes, path: string): Bytes {
  const matches = (at: number) => toHex(leaf.subarray(at, at + HASH_BYTES)).startsWith(path);
  let from = 0;
  while (from < leaf.length && !matches(from)) from += ENTRY_BYTES;
  let to = from;
  while (to < leaf.length && matches(to)) to += ENTRY_BYTES;
  return leaf.subarray(from, to);
}

function equal(a: Bytes, b: Bytes): boolean {
  return compareAt(a, 0, b) === 0;
}
