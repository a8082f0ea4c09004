/**
 * Reads a full backup and the incremental backups after it into the rows of a loaded snapshot, up to a time or a WAL entry. A
 * loaded snapshot is a read-only copy beside the live data. Its rows are a spool, a file into which `sift` copies the full
 * backup's entries, plus an overlay with the later changes.
 */

import { assert } from '../../base/assert.ts';
import { Throttle, TIME_SHARES } from '../../base/budget.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { type Pace, paceOf, UNPACED } from '../../base/pace.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import { BEGIN_NAME, INCREMENTAL_NAME, type StateSink } from '../../storage/archive/archive.ts';
import { readMessages, type StateRead } from '../../storage/archive/read.ts';
import type { Write } from '../../storage/engine/engine.ts';
import type { Position } from '../../storage/ledger/ledger.ts';
import { Divergence, type Head, type Ledger } from '../../storage/ledger/ledger.ts';
import { readOnlyLedger } from '../../storage/ledger/read-only.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import type { EndTest } from './before-deletion.ts';
import type { Rows } from './rows.ts';

/** About how fast a slow core loads a backup. `npm run bench -- recover` shows the effect on clients. */
const BYTES_PER_MS = 92_500;
/** The extra cost of decoding a message, in equivalent bytes. */
const DECODING_BYTES = 1000;
/**
 * The bytes between explicit yields. Other work already runs while a chunk is awaited, and under load a further yield for each
 * chunk would keep the snapshot load below its share.
 */
const UNPACED_BYTES_MAX = 1024 * 1024;

export class SnapshotLoader {
  /** A read-only ledger over the rows, for a barrier. */
  readonly ledger: Ledger;
  /** The position of the last WAL entry that was applied. */
  position: Position = { epoch: { counter: 0, id: '' }, index: 0, hash: '' };
  readonly #env: Env;
  readonly #rows: Rows;
  readonly #signal: Signal;
  readonly #pace: Pace;
  /** The head of the full backup. */
  #head: Head | undefined;
  readonly #throttle: Throttle;

  constructor(env: Env, rows: Rows, signal: Signal) {
    this.#env = env;
    this.#rows = rows;
    this.#signal = signal;
    this.#pace = paceOf(env);
    this.#throttle = new Throttle(env, TIME_SHARES.snapshotLoad);
    const head = () => {
      assert(this.#head !== undefined, 'the full backup has been read');
      return this.#head;
    };
    this.ledger = readOnlyLedger(
      { get: (key) => rows.get(key), range: (range) => rows.range(range) },
      { head },
    );
  }

  /** Reads a full backup. Its WAL entries override its storage entries, wherever they are in the file (storage/archive/write.ts). */
  full(state: AsyncIterable<Bytes>, received: (bytes: number) => void = () => undefined): Promise<StateRead> {
    const rows = this.#rows;
    return readMessages(
      rows.spool.sift(this.#throttled(state, received)),
      (message) => this.#env.crypto.sha256(message),
      {
        begin: BEGIN_NAME,
        sifted: () => rows.spool.sifted,
        entries: async (entries) => {
          await rows.change(entries);
          await this.#spend(DECODING_BYTES * entries.length);
        },
        records: async (records) => {
          await rows.change(records.flatMap(({ bytes }) => decodeRecord(bytes).ops));
          await this.#spend(DECODING_BYTES * records.length);
        },
        end: (head) => {
          this.#head = head;
          this.position = { epoch: head.epoch, index: head.index, hash: head.hash };
          return rows.flush();
        },
      },
    );
  }

  /**
   * Returns the sink for incremental backups. It applies the WAL entries up to `moment`, and before the one that `isEnd`
   * recognizes. As in a restore, entries dated after `storedAt`, the time of the last file, are applied if a later one is.
   */
  incrementals(moment: number, storedAt: number, isEnd: EndTest = () => false): StateSink {
    const postdated: (readonly Write[])[] = [];
    let isPast = false;
    let last: string | undefined;
    const mustFollow = (hash: string) => {
      if (hash !== (last ?? this.#head?.hash))
        throw new Divergence('its WAL entries do not continue the backup');
    };
    return {
      begin: INCREMENTAL_NAME,
      entries: () => Promise.reject(new Divergence('an incremental backup contains a storage entry')),
      records: async (records) => {
        for (const { bytes, hash } of records) {
          const { epoch, index, time, previousHash, ops } = decodeRecord(bytes);
          mustFollow(previousHash);
          last = hash;
          isPast ||= (time > moment && !isFarFuture(time, storedAt)) || isEnd({ index, ops });
          if (isPast) continue;
          postdated.push(ops);
          if (time > moment) continue;
          for (const writes of postdated.splice(0)) await this.#rows.change(writes);
          this.position = { epoch, index, hash };
        }
        await this.#spend(records.reduce((sum, { bytes }) => sum + DECODING_BYTES + bytes.length, 0));
      },
      end: async ({ hash }) => {
        mustFollow(hash);
        await this.#rows.flush();
      },
    };
  }

  async *#throttled(state: AsyncIterable<Bytes>, received: (bytes: number) => void): AsyncGenerator<Bytes> {
    let bytes = 0;
    for await (const piece of state) {
      const shouldYield = (bytes % UNPACED_BYTES_MAX) + piece.length >= UNPACED_BYTES_MAX;
      await this.#spend(piece.length, shouldYield ? this.#pace : UNPACED);
      bytes += piece.length;
      received(bytes);
      yield piece;
    }
  }

  async #spend(bytes: number, pace: Pace = this.#pace): Promise<void> {
    if (this.#signal.aborted) throw this.#signal.reason;
    const ms = this.#throttle.pauseMs(bytes / BYTES_PER_MS);
    await (ms > 0 ? this.#env.timers.sleep(ms, this.#signal) : pace());
  }
}
