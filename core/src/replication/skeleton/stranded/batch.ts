/** Collects the rows of a stranded set into commits of bounded size. */
import { SHIP_BYTES_MAX } from '../../../base/limits.ts';
import type { Entry } from '../../../storage/engine/engine.ts';

/** The most rows that one commit adds to a set. */
const ROWS_MAX = 128;

export class StrandedRowBatch {
  readonly #commit: (rows: readonly Entry[]) => Promise<void>;
  readonly #rowsMax: number;
  #rows: Entry[] = [];
  #bytes = 0;

  constructor(commit: (rows: readonly Entry[]) => Promise<void>, rowsMax = ROWS_MAX) {
    this.#commit = commit;
    this.#rowsMax = rowsMax;
  }

  async add(row: Entry): Promise<void> {
    if (this.#rows.length >= this.#rowsMax || this.#bytes + row.value.length > SHIP_BYTES_MAX)
      await this.flush();
    this.#rows.push(row);
    this.#bytes += row.value.length;
  }

  async flush(): Promise<void> {
    if (this.#rows.length > 0) await this.#commit(this.#rows);
    this.#rows = [];
    this.#bytes = 0;
  }
}
