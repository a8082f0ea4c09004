/**
 * A ring buffer in shared memory with the storage keys that the main thread (the writer) changes, each with the sequence number
 * of its commit. Request workers read it to keep their caches current. There is one writer, which never waits for a reader.
 *
 * Invariants
 *   -  A key is in the ring before the storage shows its new value.
 *   -  The durable sequence number is raised before the write is acknowledged.
 *   -  A reader gets every key, or is told that it was lapped: entries were overwritten before it read them.
 *
 * Layout: 8 bytes position | 8 bytes durable sequence number | entries, in 16-bit units Entry:  3 units sequence number | 1 unit
 * length | the key in UTF-16
 */
import { assert } from '../../base/assert.ts';
import type { Key } from '../../storage/engine/engine.ts';

/** A position in the ring, and the number of the last commit that was durable then. */
export type RingMark = { readonly position: number; readonly sequence: number };

export type Change = { readonly sequence: number; readonly key: Key };

/** The size of the ring. It holds some 8,000 keys, which the writer commits in a quarter of a second at its fastest. */
export const RING_UNITS: number = 2 ** 20;

const POSITION = 0;
const DURABLE = 1;
const HEADER_BYTES = 16;
const ENTRY_HEADER_UNITS = 4;
const UNIT = 0x1_0000;
/** No entry is longer than this share of the ring. */
const ENTRY_SHARE_MAX = 1 / 8;

export class ChangeRing {
  readonly buffer: SharedArrayBuffer;
  readonly #header: BigInt64Array;
  readonly #units: Uint16Array;
  readonly #entryUnitsMax: number;

  /** `units` is a power of two. */
  static create(units: number): ChangeRing {
    assert(Number.isInteger(Math.log2(units)), 'the size of the ring is a power of two');
    return new ChangeRing(new SharedArrayBuffer(HEADER_BYTES + 2 * units));
  }

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#header = new BigInt64Array(buffer, 0, 2);
    this.#units = new Uint16Array(buffer, HEADER_BYTES);
    this.#entryUnitsMax = this.#units.length * ENTRY_SHARE_MAX;
  }

  position(): number {
    return Number(Atomics.load(this.#header, POSITION));
  }

  /** The last durable sequence number. A reader calls this first: every key of that commit is then before `position`. */
  durable(): number {
    return Number(Atomics.load(this.#header, DURABLE));
  }

  setDurable(sequence: number): void {
    Atomics.store(this.#header, DURABLE, BigInt(sequence));
  }

  append(sequence: number, key: Key): void {
    const units = this.#units;
    const position = this.position();
    const length = ENTRY_HEADER_UNITS + key.length;
    if (length > this.#entryUnitsMax) {
      // The entry is too long, so lap every reader instead.
      Atomics.store(this.#header, POSITION, BigInt(position + units.length));
      return;
    }
    const mask = units.length - 1;
    let at = position % units.length;
    units[at++] = sequence / UNIT / UNIT;
    units[at++ & mask] = sequence / UNIT;
    units[at++ & mask] = sequence;
    units[at++ & mask] = key.length;
    for (let n = 0; n < key.length; n++) units[at++ & mask] = key.charCodeAt(n);
    Atomics.store(this.#header, POSITION, BigInt(position + length));
  }

  /** The entries between two positions. Undefined when the writer may have overwritten any of them. */
  read(from: number, to: number): readonly Change[] | undefined {
    if (this.#hasLapped(from)) return undefined;
    const size = this.#units.length;
    const start = from % size;
    const first = this.#units.subarray(start, Math.min(size, start + to - from));
    const copy = new Uint16Array(to - from);
    copy.set(first);
    copy.set(this.#units.subarray(0, copy.length - first.length), first.length);
    return this.#hasLapped(from) ? undefined : decode(copy);
  }

  /** Whether the writer may have overwritten `from`. It may be writing one entry beyond its position. */
  #hasLapped(from: number): boolean {
    return this.position() + this.#entryUnitsMax - from > this.#units.length;
  }
}

function decode(units: Uint16Array): readonly Change[] {
  const changes: Change[] = [];
  const unit = (at: number) => units[at] ?? 0;
  for (let at = 0; at < units.length;) {
    const sequence = (unit(at) * UNIT + unit(at + 1)) * UNIT + unit(at + 2);
    const start = at + ENTRY_HEADER_UNITS;
    at = start + unit(at + 3);
    changes.push({ sequence, key: Reflect.apply(String.fromCharCode, undefined, units.subarray(start, at)) });
  }
  return changes;
}
