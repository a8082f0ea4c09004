/**
 * Sorts the rows of an export in scratch files. Their keys have the names of users and policies, which a scratch storage would
 * show. So they are sorted in memory, a batch at a time, and the batches are merged when they are read.
 */
import type { ScratchFile } from '../../backup/deps.ts';
import { Spool } from '../../backup/spool.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { Pace } from '../../base/pace.ts';
import type { Message } from '../../storage/archive/message.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';

const BATCH_BYTES = 32 * 1024 * 1024;
/** The memory of a row besides its key and value. */
const ROW_BYTES = 200;
const PAGE_BYTES = 256 * 1024;

export class SortedRows {
  readonly #createFile: (bytes: number) => Promise<ScratchFile>;
  readonly #pace: Pace;
  readonly #batchBytes: number;
  /** The newest first. */
  readonly #batches: Spool[] = [];
  #waiting = new Map<string, Bytes>();
  #waitingBytes = 0;

  constructor(
    createFile: (bytes: number) => Promise<ScratchFile>,
    pace: Pace,
    batchBytes: number = BATCH_BYTES,
  ) {
    this.#createFile = createFile;
    this.#pace = pace;
    this.#batchBytes = batchBytes;
  }

  /** A row replaces an earlier one with its name. */
  async write(rows: readonly Message[]): Promise<void> {
    for (const { name, value } of rows) {
      this.#waiting.set(name, value);
      this.#waitingBytes += ROW_BYTES + name.length + value.length;
    }
    if (this.#waitingBytes >= this.#batchBytes) await this.flush();
  }

  async flush(): Promise<void> {
    if (this.#waiting.size === 0) return;
    const [waiting, bytes, pace] = [this.#waiting, this.#waitingBytes, this.#pace];
    [this.#waiting, this.#waitingBytes] = [new Map(), 0];
    const rows = [...waiting].sort(([a], [b]) => compareKeys(a, b));
    async function* sorted(): AsyncGenerator<Message> {
      for (const [name, value] of rows) {
        yield { name, value };
        await pace();
      }
    }
    this.#batches.unshift(await Spool.write(await this.#createFile(bytes), sorted(), () => undefined));
  }

  /** The rows below `prefix` that were flushed before the call, in key order. */
  *pages(prefix: string): Generator<readonly Message[]> {
    const readers = this.#batches.map((batch) => batch.scan(prefix));
    const heads = readers.map((reader) => reader.next().value);
    let [page, bytes]: [Message[], number] = [[], 0];
    for (;;) {
      let first: Message | undefined;
      for (const head of heads) if (head && (!first || compareKeys(head.name, first.name) < 0)) first = head;
      if (first === undefined) break;
      for (const [at, head] of heads.entries())
        if (head?.name === first.name) heads[at] = readers[at]?.next().value;
      page.push(first);
      bytes += ROW_BYTES + first.value.length;
      if (bytes < PAGE_BYTES) continue;
      yield page;
      [page, bytes] = [[], 0];
    }
    if (page.length > 0) yield page;
  }
}
