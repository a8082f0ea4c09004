/**
 * The entries of one snapshot, still encrypted, in a scratch file. They arrive in key order, so the file is written once, in blocks,
 * and memory holds only the first key of each block. A spool never changes: the next snapshot gets its own.
 */

import { type Bytes, EMPTY, text, utf8 } from '../base/bytes.ts';
import { badRequest } from '../base/refusal.ts';
import { slabUtf8 } from '../base/slab.ts';
import {
  boundsAt,
  encodeMessages,
  forEachEncoded,
  type Message,
  nameIn,
  wholeMessagesIn,
} from '../storage/archive/message.ts';
import { compareKeys } from '../storage/engine/key-order.ts';
import type { ScratchFile } from './deps.ts';

/** A `get` reads one block. The first keys of a gigabyte of blocks take about 20 MB. */
const BLOCK_BYTES = 8 * 1024;
const APPEND_BYTES = 1024 * 1024;
const INDEX_CHARACTERS_MAX = 512 * 1024 * 1024;

export const TOO_LARGE = 'the snapshot is too large';
const SHARED = utf8('shared/');
const LOCAL = utf8('local/');

export class Spool {
  readonly #file: ScratchFile;
  readonly #firstKeys: string[] = [];
  /** Where each block ends. */
  readonly #ends: number[] = [];
  #indexCharacters = 0;

  /** The number of entries that `sift` has stored. */
  sifted = 0;

  constructor(file: ScratchFile) {
    this.#file = file;
  }

  /** Writes `entries` into a new spool. `inspect` sees each entry before it is written. */
  static async write(
    file: ScratchFile,
    entries: AsyncIterable<Message>,
    inspect: (entry: Message) => void,
  ): Promise<Spool> {
    const spool = new Spool(file);
    const block: Message[] = [];
    const unwritten: Bytes[] = [];
    let [last, blockBytes, unwrittenBytes] = ['', 0, 0];
    for await (const entry of entries) {
      if (compareKeys(last, entry.name) >= 0)
        throw badRequest('the snapshot is damaged: its entries are not in key order');
      last = entry.name;
      inspect(entry);
      const bytes = entry.name.length + entry.value.length;
      if (blockBytes + bytes > BLOCK_BYTES && block.length > 0) {
        unwritten.push(spool.#addBlock(block.splice(0)));
        unwrittenBytes += blockBytes;
        blockBytes = 0;
      }
      block.push(entry);
      blockBytes += bytes;
      if (unwrittenBytes < APPEND_BYTES) continue;
      await file.append(unwritten.splice(0));
      unwrittenBytes = 0;
    }
    if (block.length === 0) throw badRequest('the snapshot is empty');
    await file.append([...unwritten, spool.#addBlock(block)]);
    return spool;
  }

  /**
   * Fills an empty spool from the state of a Holdfast snapshot, and yields all other messages. Entries are copied as they are
   * encoded, which costs a fraction of decoding them. Those out of key order, as in the files of 0.1.0, are yielded too.
   */
  async *sift(state: AsyncIterable<Bytes>): AsyncGenerator<Bytes> {
    const unwritten: Bytes[] = [];
    let [last, bytes, writtenBytes, blockEnd] = [EMPTY, 0, 0, 0];
    const split = (piece: Bytes): readonly Bytes[] => {
      const others: Bytes[] = [];
      let [run, isRunTaken] = [0, false];
      const endRun = (end: number) => {
        if (end > run) (isRunTaken ? unwritten : others).push(piece.subarray(run, end));
        run = end;
      };
      for (let at = 0; at < piece.length;) {
        const { name, nameEnd, end } = boundsAt(piece, at);
        const key = piece.subarray(name, nameEnd);
        const isTaken = (beginsWith(key, SHARED) || beginsWith(key, LOCAL)) && isBefore(last, key);
        if (isTaken !== isRunTaken) endRun(at);
        isRunTaken = isTaken;
        if (isTaken) {
          bytes += end - at;
          if (bytes > blockEnd) {
            this.#addKey(nameIn(key));
            blockEnd = bytes - (end - at) + BLOCK_BYTES;
          }
          this.#ends[this.#firstKeys.length - 1] = bytes;
          this.sifted += 1;
          last = key;
        }
        at = end;
      }
      endRun(piece.length);
      return others;
    };
    for await (const piece of wholeMessagesIn(state)) {
      const others = split(piece);
      yield* others;
      // A view keeps its whole piece in memory.
      if (unwritten.length === 0 || (others.length === 0 && bytes - writtenBytes < APPEND_BYTES)) continue;
      await this.#file.append(unwritten.splice(0));
      writtenBytes = bytes;
    }
    if (unwritten.length > 0) await this.#file.append(unwritten);
  }

  get(key: string): Bytes | undefined {
    const wanted = slabUtf8(key);
    let found: Bytes | undefined;
    forEachEncoded(this.#read(this.#blockOf(key)), (name, value) => {
      if (isSame(name, wanted)) found = value;
    });
    return found;
  }

  /** The entries whose key begins with `prefix`, from the key `from` on. */
  *scan(prefix: string, from: string = prefix): Generator<Message, undefined> {
    const start = compareKeys(from, prefix) > 0 ? from : prefix;
    const first = this.#blockOf(start);
    for (let block = first; block < this.#ends.length; block++) {
      const entries: Message[] = [];
      forEachEncoded(this.#read(block), (name, value) => entries.push({ name: text(name), value }));
      for (const entry of entries) {
        if (block === first && compareKeys(entry.name, start) < 0) continue;
        if (!entry.name.startsWith(prefix)) return;
        yield entry;
      }
    }
  }

  /** Yields each key of either spool in order, and whether the two differ in it. */
  *comparedWith(other: Spool): Generator<{ readonly key: string; readonly differs: boolean }> {
    const theirs = other.scan('');
    let their = theirs.next().value;
    for (const { name, value } of this.scan('')) {
      for (; their && their.name !== name && compareKeys(their.name, name) < 0; their = theirs.next().value)
        yield { key: their.name, differs: true };
      yield { key: name, differs: their?.name !== name || !isSame(their.value, value) };
      if (their?.name === name) their = theirs.next().value;
    }
    for (; their; their = theirs.next().value) yield { key: their.name, differs: true };
  }

  #addBlock(entries: readonly Message[]): Bytes {
    const block = encodeMessages(entries);
    this.#addKey(entries[0]?.name ?? '');
    this.#ends.push((this.#ends.at(-1) ?? 0) + block.length);
    return block;
  }

  #addKey(key: string): void {
    this.#indexCharacters += key.length;
    if (this.#indexCharacters > INDEX_CHARACTERS_MAX) throw badRequest(TOO_LARGE);
    this.#firstKeys.push(key);
  }

  /** The last block that begins at or before `key`, or else the first. */
  #blockOf(key: string): number {
    let [low, high] = [0, this.#firstKeys.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (compareKeys(key, this.#firstKeys[middle] ?? '') >= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #read(block: number): Bytes {
    const start = this.#ends[block - 1] ?? 0;
    return this.#file.read(start, (this.#ends[block] ?? start) - start);
  }
}

/**
 * Compares from the end, because neighboring keys share a prefix. Neither keys nor ciphertexts are secret, so it need not take
 * constant time.
 */
function isSame(a: Bytes, b: Bytes): boolean {
  if (a.length !== b.length) return false;
  for (let at = a.length - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}

function beginsWith(key: Bytes, prefix: Bytes): boolean {
  return commonBytes(key, prefix) === prefix.length;
}

function isBefore(a: Bytes, b: Bytes): boolean {
  const at = commonBytes(a, b);
  return (a[at] ?? -1) < (b[at] ?? -1);
}

function commonBytes(a: Bytes, b: Bytes): number {
  const length = Math.min(a.length, b.length);
  let at = 0;
  while (at < length && a[at] === b[at]) at += 1;
  return at;
}
