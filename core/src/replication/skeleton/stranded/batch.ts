/** Collects the rows of a stranded set into commits of bounded size. */
import type { Bytes } from '../../../base/bytes.ts';
import { SHIP_BYTES_MAX } from '../../../base/limits.ts';
import type { Entry } from '../../../storage/engine/engine.ts';

/** Rows that one commit adds to a set. */
const ROWS_MAX = 128;

export class Batch<Row extends { readonly value: Bytes } = Entry> {
  readonly #commit: (rows: readonly Row[]) => Promise<void>;
  #rows: Row[] = [];
  #bytes = 0;

  constructor(commit: (rows: readonly Row[]) => Promise<void>) {
    this.#commit = commit;
  }

  async add(row: Row): Promise<void> {
    if (this.#rows.length >= ROWS_MAX || this.#bytes + row.value.length > SHIP_BYTES_MAX) await this.flush();
    this.#rows.push(row);
    this.#bytes += row.value.length;
  }

  async flush(): Promise<void> {
    if (this.#rows.length > 0) await this.#commit(this.#rows);
    this.#rows = [];
    this.#bytes = 0;
  }
}
