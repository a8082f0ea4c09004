/**
 * The journal of an incremental conversion from Vault or OpenBao. An item is one converted entry, and its rank is its position in
 * the order of a run. The journal records what each item read, wrote and reported when it was last converted: one encrypted row
 * `i/<rank>` for each. A run reads the journal in step with the snapshot. An item's row and its versions in the output change
 * together, so a run may stop anywhere.
 */
import { text, utf8 } from '../../base/bytes.ts';
import type { Pace } from '../../base/pace.ts';
import type { Entry, Write } from '../../storage/engine/engine.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import type { Changes, RecordedInputs } from './inputs.ts';
import type { Output, Writes } from './output/output.ts';
import type { OutputKeys } from './output/output-keys.ts';
import { rowsBelow, type ScratchRows } from './output/scratch-rows.ts';
import type { Findings } from './report.ts';

export type JournalEntry = {
  readonly inputs: RecordedInputs;
  readonly written: readonly string[];
  readonly findings: Findings;
};

export type JournalDeps = {
  readonly rows: ScratchRows;
  readonly keys: OutputKeys;
  readonly output: Output;
  readonly changes: Changes;
};

const PREFIX = 'i/';

export class JournalWalk {
  readonly #deps: JournalDeps;
  readonly #pace: Pace;
  #pages: AsyncIterator<readonly Entry[]> | undefined;
  /** The rows read ahead, in reverse: the next row is the last. */
  #ahead: Entry[] = [];

  constructor(deps: JournalDeps, pace: Pace) {
    this.#deps = deps;
    this.#pace = pace;
    this.#pages = deps.rows.pages(rowsBelow(PREFIX));
  }

  /**
   * Advances to `rank`, or to the end, and returns its entry. The items that it passes no longer exist, so their writes are
   * retracted.
   */
  async advance(rank?: string): Promise<JournalEntry | undefined> {
    while (this.#pages !== undefined) {
      const row = this.#ahead.at(-1);
      if (row === undefined) {
        const page = await this.#pages.next();
        if (page.done) this.#pages = undefined;
        else this.#ahead = page.value.toReversed();
        continue;
      }
      const found = row.key.slice(PREFIX.length);
      if (rank !== undefined && compareKeys(found, rank) > 0) break;
      this.#ahead.pop();
      const entry: JournalEntry = JSON.parse(text(this.#deps.keys.decrypt(row.key, row.value)));
      if (found === rank) return entry;
      await this.replace(found, entry, undefined, new Map());
    }
    return undefined;
  }

  /** Replaces an item's journal entry and its writes in the output. An undefined `after` removes the item. */
  async replace(
    rank: string,
    before: JournalEntry | undefined,
    after: JournalEntry | undefined,
    writes: Writes,
  ): Promise<void> {
    const { rows, keys, output, changes } = this.#deps;
    const row = PREFIX + rank;
    const batch: Write[] = [{ key: row, value: after && keys.encrypt(row, utf8(JSON.stringify(after))) }];
    for (const key of new Set([...writes.keys(), ...(before?.written ?? [])])) {
      const changed = await (writes.has(key)
        ? output.revise(key, rank, writes.get(key))
        : output.retract(key, rank));
      if (changed.length > 0) changes.add('output', key);
      batch.push(...changed);
      await this.#pace();
    }
    await rows.write(batch);
  }
}
