/**
 * A simulated disk with the guarantees of a storage engine: an acknowledged commit is atomic and durable, and one that was in
 * progress at a crash is applied completely or not at all. A commit may be slow, may find the disk full, or may fail. After a
 * failure the engine rejects further writes, and the outcome of that commit is unknown. Bits may rot, and the whole disk may be
 * rolled back.
 */
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import {
  assertBatch,
  assertRange,
  type EngineLimits,
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  type Range,
  type StorageEngine,
  type Write,
} from '@holdfast/core/storage/engine/engine';
import { entriesIn } from '@holdfast/core/storage/engine/memory';
import { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import type { FolderEnv } from '@holdfast/core/storage/ledger/folder/engine';
import type { FolderImage } from './folder-disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export type DiskKnobs = {
  /** Mean time of a commit, ms. */
  commitMs: number;
  /** Chance that a commit takes `slowMs`. */
  slowChance: number;
  slowMs: number;
  /** Chance that a read is delayed. */
  readDelayChance: number;
  /** Chance that a read fails. */
  readFailChance: number;
  /** Chance that a commit fails. */
  failChance: number;
  full: boolean;
};

export const HEALTHY: DiskKnobs = {
  commitMs: 1,
  slowChance: 0,
  slowMs: 0,
  readDelayChance: 0,
  readFailChance: 0,
  failChance: 0,
  full: false,
};

/** The longest delay of a read, in ms. */
export const READ_MS_MAX = 2;

const LIMITS: EngineLimits = {
  batchWritesMax: 65_536,
  batchBytesMax: 128 * 1024 * 1024,
  rangeEntriesMax: 4096,
};

export type DiskWatch = {
  /** A commit has just become durable. */
  committed(disk: SimDisk, writes: readonly Write[]): void;
  /** The content was replaced without the process noticing. */
  replaced(disk: SimDisk): void;
  /** The engine of a running process has failed permanently, so the process exits. */
  failed(disk: SimDisk, process: Process, why: string): void;
  /** The embedded store has violated the storage engine contract. */
  broke(disk: SimDisk, text: string): void;
};

export type DiskImage = {
  readonly rows: SortedMap<Bytes>;
  readonly fence: number;
  readonly folders?: FolderImage | undefined;
};

type Pending = { readonly writes: readonly Write[]; readonly process: Process };

export function commitTimeOf({ commitMs, slowChance, slowMs }: DiskKnobs, random: Random): number {
  return random.chance(slowChance) ? random.between(commitMs, slowMs) : commitMs * random.between(0.5, 1.5);
}

export class SimDisk {
  readonly name: string;
  readonly knobs: DiskKnobs = { ...HEALTHY };
  rows: SortedMap<Bytes> = new SortedMap();
  fence = 0;
  readonly #random: Random;
  readonly #watch: DiskWatch;
  readonly #pending: Pending[] = [];

  constructor(name: string, random: Random, watch: DiskWatch) {
    this.name = name;
    this.#random = random;
    this.#watch = watch;
  }

  get hasIndexRows(): boolean {
    return true;
  }

  /** The engine as `process` opens it. */
  async open(process: Process, _env: FolderEnv): Promise<StorageEngine> {
    return new SimEngine(this, process, this.#random);
  }

  /** How long the next commit takes until it is durable, ms. */
  commitTime(): number {
    return commitTimeOf(this.knobs, this.#random);
  }

  begin(pending: Pending): void {
    this.#pending.push(pending);
  }

  /** Makes `pending` durable unless a crash has already decided its outcome. Returns whether it is durable now. */
  settle(pending: Pending): boolean {
    const at = this.#pending.indexOf(pending);
    if (at < 0) return false;
    this.#pending.splice(at, 1);
    this.#apply(pending.writes);
    return true;
  }

  drop(pending: Pending): void {
    const at = this.#pending.indexOf(pending);
    if (at >= 0) this.#pending.splice(at, 1);
  }

  /** Handles the death of a process: a random prefix of its in-flight commits becomes durable. */
  crash(process: Process, _powerLoss: boolean): void {
    let kept = true;
    for (const pending of this.#pending.splice(0)) {
      if (pending.process !== process) {
        this.#pending.push(pending);
        continue;
      }
      kept &&= this.#random.chance(0.5);
      if (kept) this.#apply(pending.writes);
    }
  }

  snapshot(): DiskImage {
    return { rows: this.rows.clone(), fence: this.fence };
  }

  /** Rolls the disk back to `snapshot`. */
  restore(snapshot: DiskImage): void {
    this.rows = snapshot.rows.clone();
    this.fence = Math.max(this.fence, snapshot.fence);
    this.#watch.replaced(this);
  }

  /** Checks that `rows` is what the engine has. Here they are the same thing. */
  async compare(): Promise<void> {}

  /** Changes a row without going through the engine. */
  overwrite(key: Key, value: Bytes): void {
    this.rows.set(key, value);
  }

  /** Makes `writes` durable now. */
  store(writes: readonly Write[]): void {
    this.#apply(writes);
  }

  fail(process: Process, why: string): void {
    this.#watch.failed(this, process, why);
  }

  #apply(writes: readonly Write[]): void {
    for (const { key, value } of writes) {
      if (value === undefined) this.rows.delete(key);
      else this.rows.set(key, value);
    }
    this.#watch.committed(this, writes);
  }
}

class SimEngine implements StorageEngine {
  readonly type = 'sim';
  readonly limits: EngineLimits = LIMITS;
  readonly #disk: SimDisk;
  readonly #process: Process;
  readonly #random: Random;
  #closed = false;
  #failure: Error | undefined;
  readonly #commits = new Mutex();

  constructor(disk: SimDisk, process: Process, random: Random) {
    this.#disk = disk;
    this.#process = process;
    this.#random = random;
  }

  async get(key: Key): Promise<Bytes | undefined> {
    assert(!this.#closed, 'get from a closed engine');
    return this.#reading(() => this.#disk.rows.get(key)?.slice());
  }

  async range(range: Range): Promise<readonly Entry[]> {
    assert(!this.#closed, 'range of a closed engine');
    assertRange(range, this.limits);
    return this.#reading(() => entriesIn(this.#disk.rows, range));
  }

  async acquire(): Promise<FencingToken> {
    assert(!this.#closed, 'acquire on a closed engine');
    this.#disk.fence += 1;
    return { token: this.#disk.fence };
  }

  commit(writes: readonly Write[], fence: FencingToken): Promise<void> {
    // Copy the values now, as a real engine does, so that later changes to the buffers do not reach the disk.
    const taken = writes.map(({ key, value }) => ({ key, value: value?.slice() }));
    return this.#commits.run(() => this.#commitNow(taken, fence));
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  #commitNow(writes: readonly Write[], fence: FencingToken): Promise<void> {
    const disk = this.#disk;
    assert(!this.#closed, 'commit to a closed engine');
    assertBatch(writes, this.limits);
    if (this.#failure !== undefined) throw this.#failure;
    if (fence.token !== disk.fence) throw new FencedError('another writer has taken over the storage');
    return new Promise((resolve, reject) => {
      const pending = { writes, process: this.#process };
      const time = disk.commitTime();
      const failing = disk.knobs.full || this.#random.chance(disk.knobs.failChance);
      disk.begin(pending);
      this.#process.after(time, () => {
        if (failing) {
          const why = disk.knobs.full ? 'no space left on the disk' : 'input/output error';
          // A full disk stores nothing. After any other error the outcome is unknown.
          if (disk.knobs.full || this.#random.chance(0.5)) disk.drop(pending);
          else disk.settle(pending);
          this.#failure = new Fault(why);
          reject(this.#failure);
          disk.fail(this.#process, why);
          return;
        }
        disk.settle(pending);
        // The acknowledgement has its own delay, during which the process may die.
        this.#process.after(this.#random.between(0, 0.2), resolve);
      });
    });
  }

  /** Evaluates `read` at some moment of a read, which is occasionally delayed. */
  async #reading<T>(read: () => T): Promise<T> {
    const { readDelayChance, readFailChance } = this.#disk.knobs;
    if (!this.#random.chance(readDelayChance)) return this.#readNow(read, readFailChance);
    const before = read();
    const ms = this.#random.between(0, READ_MS_MAX);
    await new Promise<void>((resolve) => this.#process.after(ms, resolve));
    const now = this.#readNow(read, readFailChance);
    // A read that is overtaken by a commit may show what was there when it began.
    return ms > READ_MS_MAX / 2 ? before : now;
  }

  #readNow<T>(read: () => T, failChance: number): T {
    if (failChance > 0 && this.#random.chance(failChance)) throw new Fault('input/output error');
    return read();
  }
}
