/**
 * Reads the retained WAL. The data does not depend on it, so a damaged entry is only a hole: whoever needs an unbroken WAL
 * treats it as truncated there. The entries before a hole stay until retention removes them, because they may be stranded writes.
 */

import { decodeLogRow } from '../layout/rows.ts';
import type { EncodedRecord } from '../ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import { LogSizes } from './log-sizes.ts';

/** Maximum log rows per read from the engine. */
const READ_ROWS_MAX = 1024;

export class StoredLog {
  readonly sizes: LogSizes;
  readonly #machine: StateMachine;
  /**
   * The last damaged entry that a read has found. `beginAnew` replaces the object, so a read that began earlier cannot mark the
   * new WAL as damaged.
   */
  #hole = { index: 0 };

  constructor(machine: StateMachine) {
    this.#machine = machine;
    this.sizes = new LogSizes(machine);
    machine.onReplace(() => this.beginAnew());
  }

  /** Forgets the known hole and sizes. Call it when the WAL restarts, after a repair or a replacement of the data. */
  beginAnew(): void {
    this.#hole = { index: 0 };
    this.sizes.beginAnew();
  }

  /** Returns the index from which the retained WAL has no known damage. */
  unbrokenFrom(): number {
    return Math.max(this.#machine.content.oldest, this.#hole.index + 1);
  }

  /** Returns WAL entries from `index` on, up to `bytesMax` and up to the first damaged one. Empty if `index` is not retained. */
  async read(index: number, bytesMax: number): Promise<readonly EncodedRecord[]> {
    const { engine, content, tail, sha256 } = this.#machine;
    const { rows, head, oldest } = content;
    if (index < oldest || index > head.index) return [];
    const newest = tail.from(index, bytesMax);
    if (newest !== undefined) return newest;
    const hole = this.#hole;
    const found = await engine.range({
      from: rows.logRow(index),
      to: rows.logRow(head.index + 1),
      limit: Math.min(READ_ROWS_MAX, engine.limits.rangeEntriesMax),
      bytesMax,
    });
    const decoded = found.map(({ key, value }) => decodeLogRow(rows.indexOfLogRow(key), value, sha256));
    const records: EncodedRecord[] = [];
    for (const record of decoded) {
      if (record?.index !== index + records.length) break;
      records.push(record);
    }
    if (hole === this.#hole && records.length < Math.max(1, found.length)) {
      const first = index + records.length;
      const next = decoded.slice(records.length).find((record) => record !== undefined);
      this.#noteHole(first, Math.max(first, (next?.index || index + found.length) - 1));
    }
    return records;
  }

  #noteHole(first: number, last: number): void {
    if (last < this.unbrokenFrom()) return;
    const hole = this.#hole;
    const machine = this.#machine;
    hole.index = last;
    // Rows also vanish while the WAL is truncated, and the new oldest index is known only after that commit.
    void machine.settled().then(() => {
      if (hole !== this.#hole || last < machine.content.oldest || machine.reads) return;
      machine.env.log.write(
        'warn',
        'an old WAL entry is damaged; a Merkle sync or a full backup replaces it where it is needed. Check the disk',
        { from_index: first, to_index: last },
      );
    });
  }
}
