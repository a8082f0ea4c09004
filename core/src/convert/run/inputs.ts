/**
 * Tracks the inputs that each converted item has read, and which have changed since, so that a warm standby converts only the
 * affected items again. An input is known only by a short hash, so any number of changes fits into one bit set. A collision
 * converts an item needlessly, and never hides a change.
 */
import { foldersAbove } from '../../base/folders.ts';

/**
 * Where an input comes from: the source's snapshot, the output of earlier items, or the mount tables. Its name is a key, or a
 * folder that was listed. The names of `tables` are defined in tables-index.ts.
 */
export type Origin = 'source' | 'output' | 'tables';

export type RecordedInputs = {
  readonly hashes: readonly number[];
  /** The result holds for snapshots taken at `from` or later, and before `until`. */
  readonly from: number;
  readonly until: number;
};

const HASH_BITS = 26;
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

export class Inputs {
  readonly #hashes = new Set<number>();
  #from = Number.MIN_SAFE_INTEGER;
  #until = Number.MAX_SAFE_INTEGER;

  add(origin: Origin, name: string): void {
    this.#hashes.add(hashOf(origin, name));
  }

  /** Records that the item depends on whether `time` had passed when the snapshot was taken. */
  addTime(time: number, hasPassed: boolean): void {
    if (hasPassed) this.#from = Math.max(this.#from, time);
    else if (time < this.#until) this.#until = time;
  }

  /** Records an input whose changes cannot be tracked, so that the item is converted in every run. */
  addUntracked(): void {
    this.#until = Number.MIN_SAFE_INTEGER;
  }

  recorded(): RecordedInputs {
    return { hashes: [...this.#hashes], from: this.#from, until: this.#until };
  }
}

/** The inputs that have changed since the last complete run. */
export class Changes {
  /** Undefined while everything counts as changed. */
  #bits: Uint8Array | undefined;
  #tables: ReadonlyMap<string, string> = new Map();

  add(origin: Origin, name: string): void {
    const bits = this.#bits;
    if (bits === undefined) return;
    for (const input of [name, ...foldersAbove(name)]) {
      const hash = hashOf(origin, input);
      bits[hash >>> 3] = (bits[hash >>> 3] ?? 0) | (1 << (hash & 7));
    }
  }

  /** Adds the names whose fingerprints differ from those of the last call. */
  setTables(fingerprints: ReadonlyMap<string, string>): void {
    for (const name of [...this.#tables.keys(), ...fingerprints.keys()])
      if (this.#tables.get(name) !== fingerprints.get(name)) this.add('tables', name);
    this.#tables = fingerprints;
  }

  addEverything(): void {
    this.#bits = undefined;
  }

  clear(): void {
    this.#bits = new Uint8Array(2 ** HASH_BITS / 8);
  }

  /** Whether an item with these inputs must be converted again, for a snapshot taken at `takenAt`. */
  affect({ hashes, from, until }: RecordedInputs, takenAt: number): boolean {
    const bits = this.#bits;
    if (bits === undefined || takenAt < from || takenAt >= until) return true;
    return hashes.some((hash) => ((bits[hash >>> 3] ?? 0) & (1 << (hash & 7))) !== 0);
  }
}

/** FNV-1a, folded. */
function hashOf(origin: Origin, name: string): number {
  let hash = Math.imul(FNV_OFFSET ^ origin.charCodeAt(0), FNV_PRIME);
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), FNV_PRIME);
  return (hash ^ (hash >>> HASH_BITS)) & (2 ** HASH_BITS - 1);
}
