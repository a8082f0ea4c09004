/**
 * A page of the Merkle index: the entries whose key hashes share a prefix, followed by their keys in the same order.
 *
 *   entries, 64 bytes each | per key: 2 bytes shared with the one before, 2 bytes length, the rest | 4 bytes checksum of the keys
 *
 * The directory has the checksum of the entries, so a lookup reads no key.
 */
import { dataViewOf } from '../../../base/binary.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { compareAt, ENTRY_BYTES, HASH_BYTES } from '../merkle/trie.ts';

type Checksum = (bytes: Bytes) => number;

const KEY_HEADER_BYTES = 4;
const CHECKSUM_BYTES = 4;
/** Initial size of the key buffer. It grows for a longer key. */
const KEY_BYTES = 256;

/**
 * Encodes consecutive pages into one buffer. A checkpoint rewrites many keys for each that has changed, so no key gets an array
 * of its own.
 */
export class PageEncoder {
  readonly #checksum: Checksum;
  #bytes: Bytes = EMPTY;
  #length = 0;
  #keysAt = 0;
  /** The last key of the current page. */
  #key: Bytes = new Uint8Array(KEY_BYTES);
  #keyLength = 0;

  constructor(checksum: Checksum) {
    this.#checksum = checksum;
  }

  get length(): number {
    return this.#length;
  }

  /** Begins a page with its entries, or adds one that is encoded already. */
  add(bytes: Bytes): void {
    this.#reserve(bytes.length).set(bytes, this.#length);
    this.#length += bytes.length;
    this.#keysAt = this.#length;
    this.#keyLength = 0;
  }

  addKey(key: Bytes): void {
    const { length } = key;
    this.#key = withCapacity(this.#key, length);
    const last = this.#key;
    const common = Math.min(length, this.#keyLength);
    let shared = 0;
    while (shared < common && key[shared] === last[shared]) shared += 1;
    const bytes = this.#reserve(KEY_HEADER_BYTES + length);
    let at = this.#length;
    setPair(bytes, at, shared, length - shared);
    at += KEY_HEADER_BYTES;
    for (let i = shared; i < length; i++) {
      const byte = key[i] as number;
      last[i] = byte;
      bytes[at++] = byte;
    }
    this.#length = at;
    this.#keyLength = length;
  }

  /** Adds keys that are already prefix-encoded after the same key as the current last one. The last of them is `lastKey`. */
  addEncodedKeys(keys: Bytes, lastKey: Bytes): void {
    this.#reserve(keys.length).set(keys, this.#length);
    this.#length += keys.length;
    this.#key = withCapacity(this.#key, lastKey.length);
    this.#key.set(lastKey);
    this.#keyLength = lastKey.length;
  }

  endKeys(): void {
    const checksum = this.#checksum(this.#bytes.subarray(this.#keysAt, this.#length));
    setPair(this.#reserve(CHECKSUM_BYTES), this.#length, checksum >>> 16, checksum);
    this.#length += CHECKSUM_BYTES;
  }

  /** The pages so far. They are valid until the next is added. */
  take(): Bytes {
    const pages = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return pages;
  }

  #reserve(bytes: number): Bytes {
    this.#bytes = withCapacity(this.#bytes, this.#length + bytes);
    return this.#bytes;
  }
}

/** Iterates over the entries of a page, with the key of each. One cursor is reused for many pages. */
export class PageCursor {
  /** The key that was decoded last, and the number of its entry. */
  #key: Bytes = new Uint8Array(KEY_BYTES);
  #keyPosition = -1;
  /** Number of the current entry. */
  #position = -1;
  /** Where the keys up to the current one begin in the page. */
  readonly #starts: number[] = [];
  #page: Bytes = EMPTY;
  #count = 0;
  #at = 0;

  /** Positions the cursor before the first entry of a page that `hasWholeKeys`. */
  open(page: Bytes, count: number): void {
    this.#page = page;
    this.#count = count;
    this.#at = count * ENTRY_BYTES;
    this.#position = -1;
    this.#keyPosition = -1;
  }

  /** Moves forward to the entry with the key hash at `offset` of `hashes`. If there is none, it stops before the first greater one. */
  seek(hashes: Bytes, offset = 0): boolean {
    while (this.#hasNext()) {
      const order = compareAt(this.#page, (this.#position + 1) * ENTRY_BYTES, hashes, offset);
      if (order > 0) return false;
      this.#next();
      if (order === 0) return true;
    }
    return false;
  }

  /** The key of the current entry. It is valid until the next call. */
  key(): Bytes {
    const page = this.#page;
    const start = this.#starts[this.#position] as number;
    const length = uint16At(page, start) + uint16At(page, start + 2);
    this.#key = withCapacity(this.#key, length);
    const key = this.#key;
    for (let position = this.#position, missing = length; position > this.#keyPosition; position--) {
      const at = this.#starts[position] as number;
      const shared = uint16At(page, at);
      for (; missing > shared; missing--)
        key[missing - 1] = page[at + KEY_HEADER_BYTES + missing - 1 - shared] as number;
    }
    this.#keyPosition = this.#position;
    return key.subarray(0, length);
  }

  /**
   * After `seek` has found the entry at `offset`: adds its key, and those that follow it both here and in `entries`, which keep
   * their encoding. Moves to the last of them, and gives their count.
   */
  copyKeys(entries: Bytes, offset: number, encoder: PageEncoder): number {
    encoder.addKey(this.key());
    const [first, from] = [this.#position, this.#at];
    const [ours, theirs] = [dataViewOf(this.#page), dataViewOf(entries)];
    for (let at = offset + ENTRY_BYTES; at < entries.length && this.#hasNext(); at += ENTRY_BYTES) {
      if (!isSameHash(ours, (this.#position + 1) * ENTRY_BYTES, theirs, at)) break;
      this.#next();
    }
    if (this.#position > first) encoder.addEncodedKeys(this.#page.subarray(from, this.#at), this.key());
    return 1 + this.#position - first;
  }

  /** Whether each further key has the key hash of its entry. */
  keysMatch(sha256: (message: Bytes) => Bytes): boolean {
    while (this.#hasNext()) {
      this.#next();
      if (compareAt(this.#page, this.#position * ENTRY_BYTES, sha256(this.key())) !== 0) return false;
    }
    return true;
  }

  #hasNext(): boolean {
    return this.#position + 1 < this.#count;
  }

  #next(): void {
    this.#starts[++this.#position] = this.#at;
    this.#at += KEY_HEADER_BYTES + uint16At(this.#page, this.#at + 2);
  }
}

/** Whether a page has `count` keys, and they match their checksum. */
export function hasWholeKeys(page: Bytes, count: number, checksum: Checksum): boolean {
  const end = page.length - CHECKSUM_BYTES;
  let at = count * ENTRY_BYTES;
  if (
    end < at ||
    checksum(page.subarray(at, end)) !== uint16At(page, end) * 2 ** 16 + uint16At(page, end + 2)
  )
    return false;
  for (let left = count, length = 0; left > 0; left--) {
    if (at + KEY_HEADER_BYTES > end || uint16At(page, at) > length) return false;
    const rest = uint16At(page, at + 2);
    length = uint16At(page, at) + rest;
    at += KEY_HEADER_BYTES + rest;
  }
  return at === end;
}

/** Returns `bytes`, or a larger copy if it is shorter than `length`. */
export function withCapacity(bytes: Bytes, length: number): Bytes {
  if (length <= bytes.length) return bytes;
  const grown = new Uint8Array(Math.max(length, 2 * bytes.length));
  grown.set(bytes);
  return grown;
}

/** `compareAt` goes byte by byte, which is slow for hashes that are usually equal. */
function isSameHash(a: DataView, at: number, b: DataView, offset: number): boolean {
  for (let i = 0; i < HASH_BYTES; i += 4) if (a.getInt32(at + i) !== b.getInt32(offset + i)) return false;
  return true;
}

function uint16At(bytes: Bytes, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

/** Writes two 16-bit numbers. */
function setPair(bytes: Bytes, at: number, first: number, second: number): void {
  bytes[at] = first >> 8;
  bytes[at + 1] = first;
  bytes[at + 2] = second >> 8;
  bytes[at + 3] = second;
}
