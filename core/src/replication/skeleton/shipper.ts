/**
 * Streams the WAL to one secondary, at the pace of its connection. A `Feed` turns WAL entries into the frames of its protocol.
 *
 * Invariants
 *   -    acknowledged ≤ sent ≤ the durable head, and neither index decreases.
 *   R20  One batch is in memory at a time. A slow secondary lags, and never makes the primary buffer WAL entries for it.
 *   -    A root key rotation is shipped alone, and nothing follows until the secondary has committed it. That may need a key service,
 *        so the secondary does it concurrently with its reader, and heartbeats continue.
 */
import { assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { SHIP_BYTES_MAX, SHIP_RECORDS_MAX } from '../../base/limits.ts';
import { Mutex } from '../../base/mutex.ts';
import { paceOf } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import type { EncodedRecord, Position, Reading } from '../../storage/ledger/ledger.ts';
import { type LinkLoad, METER_MS, type Throughput } from '../link/frames/bulk-lane.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import { Meter } from '../link/meter.ts';
import { hashAt } from '../sync/fork.ts';
import { RisingIndex } from './rising-index.ts';
import { isRotation } from './root-key/entries.ts';

const NONE = -1;

/** A frame that covers the WAL up to `index`. */
export type Batch<F> = { readonly frame: F; readonly index: number };

export interface Feed<F> {
  /** No WAL entry after this index concerns the secondary. */
  lastIndex(): number;
  /** Resolves when `lastIndex` is above `index`. */
  advanced(index: number, signal: Signal): Promise<unknown>;
  /**
   * Builds a frame from the first of `entries`, and as many more as fit. The last of them is at `index`. If it `rotates`, it is
   * the only one.
   */
  batchOf(entries: readonly EncodedRecord[], index: number, rotates: boolean): Batch<F> | Promise<Batch<F>>;
  send(frame: F): Promise<void>;
  /** Whether the secondary gets a write of `key`. If absent, it gets all writes. */
  includes?(key: string): boolean;
}

/** Whether the WAL continues a secondary's position, no longer reaches back to it, or has another history. */
export async function locateInWal(
  ledger: Reading,
  { index, hash }: Pick<Position, 'index' | 'hash'>,
): Promise<'following' | 'behind' | 'diverged'> {
  if (index > ledger.head().index) return 'diverged';
  const mine = await hashAt(ledger, index);
  if (mine !== undefined && mine !== hash) return 'diverged';
  return mine === undefined || index + 1 < ledger.unbrokenFrom() ? 'behind' : 'following';
}

export class Shipper<F> {
  readonly #env: Env;
  readonly #ledger: Reading;
  readonly #feed: Feed<F>;
  readonly #signal: Signal;
  readonly #mutex = new Mutex();
  readonly #acknowledged = new RisingIndex(NONE);
  /** Counts the rotations that the secondary has committed. */
  readonly #committedRotations = new RisingIndex(0);
  readonly #written: Meter;
  #rotations = 0;
  #sent = NONE;

  constructor(env: Env, ledger: Reading, feed: Feed<F>, signal: Signal) {
    this.#env = env;
    this.#ledger = ledger;
    this.#feed = feed;
    this.#signal = signal;
    this.#written = new Meter(env.clock, METER_MS);
  }

  /** Measures the write rate for `load` during `work`. */
  metering(work: () => Promise<void>): Promise<void> {
    const unwatch = this.#ledger.onChange((keys, _head, records) => {
      if (!keys.some((key) => this.#feed.includes?.(key) ?? true)) return;
      for (const { bytes } of records) this.#written.add(bytes.length);
    });
    return work().finally(unwatch);
  }

  /** Returns the connection's throughput together with the rate of the writes that it must carry. */
  load(throughput: Throughput): LinkLoad {
    return { ...throughput, writeRate: this.#written.perSecond() };
  }

  get hasStarted(): boolean {
    return this.#sent !== NONE;
  }

  /** The secondary has the stream up to this index durably; undefined before it has said so. */
  get acknowledged(): number | undefined {
    return this.#acknowledged.value === NONE ? undefined : this.#acknowledged.value;
  }

  startAfter(index: number): void {
    assert(!this.hasStarted, 'a session ships one stream');
    assert(index <= this.#ledger.head().index, 'a stream starts at or before the head');
    this.#sent = index;
  }

  /** Ships WAL entries as they are committed. Throws Fault when one was truncated: the secondary reconnects, and has to sync. */
  async stream(): Promise<void> {
    while (!this.#signal.aborted) {
      await this.#feed.advanced(this.#sent, this.#signal);
      await this.#mutex.run(() => this.#ship(this.#ledger.head().index, Number.POSITIVE_INFINITY));
    }
  }

  /** Pauses the stream while `work` runs, so that its frames have an exact position in it. */
  inOrder<T>(work: (shipUntil: (index: number) => Promise<void>) => Promise<T>): Promise<T> {
    return this.#mutex.run(() => work((index) => this.#ship(index, index)));
  }

  /** Records an acknowledgement. Throws MalformedFrame for an index that would break the invariant. */
  acknowledge(index: number): void {
    if (index < this.#acknowledged.value || index > this.#sent)
      throw new MalformedFrame('acknowledged what was not sent');
    this.#acknowledged.raise(index);
  }

  /** Whether the secondary acknowledges `index` within `ms`, and before the session ends. */
  holds(index: number, ms: number): Promise<boolean> {
    return this.#acknowledged.reachedWithin(index, ms, this.#env.timers, this.#signal);
  }

  /** Sends a `rotation` frame, and resolves when the secondary has committed it. The caller runs inside `inOrder`. */
  async sendRotation(frame: F): Promise<void> {
    this.#rotations += 1;
    await orAborted(this.#feed.send(frame), this.#signal);
    await this.#committedRotations.reached(this.#rotations, this.#signal);
  }

  /** Records the secondary's report that it has committed the last root key rotation. */
  rotationTaken(): void {
    if (this.#committedRotations.value === this.#rotations)
      throw new MalformedFrame('took a rotation that was not sent');
    this.#committedRotations.raise(this.#rotations);
  }

  async #ship(indexMin: number, indexMax: number): Promise<void> {
    assert(this.hasStarted, 'a stream has a start');
    const pace = paceOf(this.#env);
    while (this.#sent < indexMin) {
      await pace();
      if (this.#feed.lastIndex() <= this.#sent) this.#sent = indexMin;
      else await this.#shipBatch(Math.min(SHIP_RECORDS_MAX, indexMax - this.#sent));
    }
  }

  async #shipBatch(entriesMax: number): Promise<void> {
    const first = this.#sent + 1;
    const read = (await this.#ledger.read(first, SHIP_BYTES_MAX)).slice(0, entriesMax);
    const rotation = read.findIndex(isRotation);
    const entries = rotation < 0 ? read : read.slice(0, Math.max(1, rotation));
    if (entries[0]?.index !== first)
      throw new Fault('the WAL that this secondary needs is no longer retained');
    const last = this.#sent + entries.length;
    assert(entries.at(-1)?.index === last, 'shipped WAL entries are consecutive');
    assert(last <= this.#ledger.head().index, 'only durable WAL entries are shipped');
    const batch = await this.#feed.batchOf(entries, last, rotation === 0);
    assert(first <= batch.index && batch.index <= last, 'a batch covers some of its WAL entries');
    // The acknowledgement may arrive before `send` resolves.
    this.#sent = batch.index;
    if (rotation === 0) return this.sendRotation(batch.frame);
    await orAborted(this.#feed.send(batch.frame), this.#signal);
  }
}
