/**
 * Counts the bytes of the retained WAL. A new entry is counted when it is committed or applied. Those that were stored before this
 * ledger opened are read once, so no size is stored, and it does not matter which node or release wrote them.
 */

import type { EncodedRecord, LogSize } from '../ledger.ts';
import { HASH_BYTES } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';

/** The most that one call reads, so that its caller's other work goes on while a large WAL is counted. */
export const COUNT_BYTES_MAX: number = 128 * 1024 * 1024;
const PAGE_BYTES: number = 1024 * 1024;
const PAGE_ROWS_MAX = 1024;

/** The sizes of consecutive WAL entries. */
class Run {
  #first: number;
  #sizes: number[] = [];
  /** Elements before this offset are dropped. */
  #start = 0;
  #bytes = 0;

  constructor(first: number) {
    this.#first = first;
  }

  get first(): number {
    return this.#first;
  }

  /** The index after the last entry. */
  get next(): number {
    return this.#first + this.#sizes.length - this.#start;
  }

  get bytes(): number {
    return this.#bytes;
  }

  push(size: number): void {
    this.#sizes.push(size);
    this.#bytes += size;
  }

  dropBefore(index: number): void {
    if (index <= this.#first) return;
    const end = Math.min(this.#sizes.length, this.#start + index - this.#first);
    for (; this.#start < end; this.#start++) this.#bytes -= this.#sizes[this.#start] ?? 0;
    this.#first = index;
    if (2 * this.#start > this.#sizes.length)
      [this.#sizes, this.#start] = [this.#sizes.slice(this.#start), 0];
  }

  /** The lowest index from which the entries have at most `bytesMax` together. */
  fitsFrom(bytesMax: number): number {
    let at = this.#start;
    for (let bytes = this.#bytes; bytes > bytesMax && at < this.#sizes.length; at++)
      bytes -= this.#sizes[at] ?? 0;
    return this.#first + at - this.#start;
  }
}

/** `stored` has the entries that were read from the storage so far, and is complete when it reaches `written`. */
type Runs = { readonly stored: Run; readonly written: Run };

export class LogSizes {
  readonly #machine: StateMachine;
  #runs: Runs;

  constructor(machine: StateMachine) {
    this.#machine = machine;
    this.#runs = this.#runsAt(machine.content.head.index + 1);
    machine.onChange((_keys, _head, records) => this.#add(records));
  }

  /** Forgets all sizes. Call it when the WAL restarts. */
  beginAnew(): void {
    this.#runs = this.#runsAt(this.#machine.content.head.index + 1);
  }

  /** As `Reading.logSize`. */
  async count(bytesMax: number): Promise<LogSize | undefined> {
    for (let read = 0; read < COUNT_BYTES_MAX;) {
      if (this.#runs.written.next !== this.#machine.content.head.index + 1) this.beginAnew();
      const { stored, written } = this.#retained();
      if (stored.next < written.first) {
        read += await this.#readPage(stored, written.first);
        continue;
      }
      const fitsFrom =
        written.bytes > bytesMax ? written.fitsFrom(bytesMax) : stored.fitsFrom(bytesMax - written.bytes);
      return { bytes: stored.bytes + written.bytes, fitsFrom };
    }
    return undefined;
  }

  #add(records: readonly EncodedRecord[]): void {
    const first = records[0];
    if (first === undefined) return;
    if (first.index !== this.#runs.written.next) this.#runs = this.#runsAt(first.index);
    for (const { bytes } of records) this.#runs.written.push(bytes.length);
    this.#retained();
  }

  /** Drops the sizes of truncated entries. */
  #retained(): Runs {
    const { oldest } = this.#machine.content;
    this.#runs.stored.dropBefore(oldest);
    this.#runs.written.dropBefore(oldest);
    return this.#runs;
  }

  #runsAt(next: number): Runs {
    return { stored: new Run(this.#machine.content.oldest), written: new Run(next) };
  }

  /** Continues `run` with a page of the rows before `end`, and returns its size. A lost row takes no space. */
  async #readPage(run: Run, end: number): Promise<number> {
    const { engine, content } = this.#machine;
    const { rows } = content;
    const page = await engine.range({
      from: rows.logRow(run.next),
      to: rows.logRow(end),
      limit: Math.min(PAGE_ROWS_MAX, engine.limits.rangeEntriesMax),
      bytesMax: PAGE_BYTES,
    });
    for (const { key, value } of page) {
      const index = rows.indexOfLogRow(key);
      while (run.next < index) run.push(0);
      if (run.next === index) run.push(Math.max(0, value.length - HASH_BYTES));
    }
    if (page.length === 0) while (run.next < end) run.push(0);
    return page.reduce((sum, { value }) => sum + value.length, 0);
  }
}
