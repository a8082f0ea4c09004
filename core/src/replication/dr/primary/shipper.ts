/**
 * Streams the log to one secondary, at the pace of its connection. One batch is in memory at a time: a slow secondary
 * lags, and never makes the primary buffer records for it (R20).
 *
 * Invariant: applied ≤ acknowledged ≤ sent ≤ the ledger's durable head, and no index decreases.
 */
import { assert } from '../../../base/assert.ts';
import type { Metrics, Signal } from '../../../base/env.ts';
import { SHIP_BYTES_MAX, SHIP_RECORDS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { Records } from '../protocol/stream.ts';

export type ShipperDeps = {
  readonly ledger: Reading;
  readonly metrics: Metrics;
  readonly send: (frame: Records) => Promise<void>;
};

export class Shipper {
  readonly #deps: ShipperDeps;
  #applied: number;
  #acknowledged: number;
  #sent: number;
  #phase: 'backfill' | 'stream';

  /** The secondary holds everything up to `index`. `headIndex` is the head against which that was checked. */
  constructor(deps: ShipperDeps, index: number, headIndex: number) {
    assert(index <= headIndex, 'a stream starts at or before the head');
    this.#deps = deps;
    this.#applied = index;
    this.#acknowledged = index;
    this.#sent = index;
    this.#phase = index === headIndex ? 'stream' : 'backfill';
  }

  get applied(): number {
    return this.#applied;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  get phase(): 'backfill' | 'stream' {
    return this.#phase;
  }

  /** Ships until the signal is aborted. Throws Fault when the secondary needs a record that was truncated. */
  async run(signal: Signal): Promise<void> {
    const { ledger, metrics, send } = this.#deps;
    while (!signal.aborted) {
      await ledger.advanced(this.#sent, signal);
      const next = this.#sent + 1;
      const records = (await ledger.read(next, SHIP_BYTES_MAX)).slice(0, SHIP_RECORDS_MAX);
      const last = records.at(-1);
      // The secondary will reconnect, and be told to sync.
      if (last === undefined || records[0]?.index !== next) throw new Fault('fell behind the log');
      const head = ledger.head();
      assert(last.index === next + records.length - 1, 'shipped records are consecutive');
      assert(last.index <= head.index, 'only durable records are shipped');
      const atHead = last.index === head.index;
      // The acknowledgement may arrive before `send` resolves.
      this.#sent = last.index;
      await orAborted(send({ kind: 'records', records, head: atHead ? head : undefined }), signal);
      if (atHead) this.#phase = 'stream';
      metrics.sample('vault.logshipper.streamWALs.scanned_entries', records.length);
    }
  }

  /** Throws MalformedFrame for an index that would break the invariant. */
  acknowledge(index: number): void {
    if (index < this.#acknowledged || index > this.#sent)
      throw new MalformedFrame('acknowledged what was not sent');
    this.#acknowledged = index;
  }

  /** A ping may report a record as applied before its acknowledgement arrives. */
  noteApplied(index: number): void {
    this.#applied = Math.max(this.#applied, Math.min(index, this.#acknowledged));
  }
}
