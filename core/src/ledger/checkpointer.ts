/**
 * Writes the sync index in its packed form, bucket by bucket while commits go on. The row that names the record comes
 * last, so the earlier checkpoint holds until then: see checkpoint.ts. A mistake here costs a start time, never data.
 */
import { CHECKPOINT_BATCH_BYTES, CHECKPOINT_ENTRIES_MIN } from '../base/limits.ts';
import type { Write } from '../storage/engine.ts';
import type { CheckpointDocument } from './checkpoint.ts';
import type { Journal } from './journal.ts';
import { encodeDocument } from './rows.ts';
import { REPLICATED_CLASSES } from './scan.ts';
import { BUCKETS, bucketOf } from './trie.ts';

/** A start reads one record as fast as so many packed entries. Each record thus pays for 2 KiB of checkpoint. */
const ENTRIES_PER_RECORD = 32;
/** A running ledger waits for so many records at least, which a start reads in a third of a second. */
const RECORDS_MIN = 8192;
/** Beside requests the engine gets 5 MB a second. */
const BYTES_PER_MS = 5000;
/** A close gives a checkpoint up after this long, ms: the process has to end soon. */
const CLOSING_MS_MAX = 8000;

export class Checkpointer {
  readonly #journal: Journal;
  /** The record of the stored checkpoint, when that is known to be good; and the one that is being written. */
  #stored: number | undefined;
  #writing: CheckpointDocument | undefined;
  /** When the close began, monotonic ms. */
  #closingSince: number | undefined;
  #wake: (() => void) | undefined;

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  /** The first record that a start would need of the log. */
  get needs(): number | undefined {
    const index = this.#isWorthIt() ? (this.#usable() ?? this.#writing?.index) : undefined;
    return index === undefined ? undefined : index + 1;
  }

  /** The start has found a checkpoint of this record. Undefined when the index changes without the log. */
  reset(index?: number): void {
    this.#stored = index;
    this.#writing = undefined;
  }

  /** From now on a checkpoint is written without rests. */
  hurry(): void {
    this.#closingSince ??= this.#journal.env.clock.monotonic();
    this.#wake?.();
  }

  /** Writes a checkpoint, unless one is under way or the stored one is near enough to the head. */
  async renew(): Promise<void> {
    if (this.#writing !== undefined || !this.#isWorthIt() || !this.#isDue()) return;
    const { index, hash } = this.#journal.content.head;
    const document: CheckpointDocument = { format: 1, index, hash };
    this.#writing = document;
    try {
      await this.#write(document);
    } finally {
      if (this.#writing === document) this.#writing = undefined;
    }
  }

  get #closing(): boolean {
    return this.#closingSince !== undefined;
  }

  /** Where nodes share the store, the next writer has the index in memory. */
  #isWorthIt(): boolean {
    const { content, catchUp } = this.#journal;
    if (catchUp !== undefined || content.repairing || content.damaged) return false;
    return content.shared.count + content.local.count >= CHECKPOINT_ENTRIES_MIN;
  }

  #usable(): number | undefined {
    const stored = this.#stored;
    return stored !== undefined && stored + 1 >= this.#journal.content.oldest ? stored : undefined;
  }

  /** A log with a small bound may lose a checkpoint early. A running ledger writes them no more often for that. */
  #isDue(): boolean {
    const { head, shared, local } = this.#journal.content;
    const last = this.#closing ? this.#usable() : this.#stored;
    const records = (shared.count + local.count) / ENTRIES_PER_RECORD;
    return last === undefined || head.index - last > Math.max(records, this.#closing ? 0 : RECORDS_MIN);
  }

  async #write(document: CheckpointDocument): Promise<void> {
    const journal = this.#journal;
    for (const { batch, bytes } of this.#batches(document)) {
      if (journal.env.clock.monotonic() - (this.#closingSince ?? Number.POSITIVE_INFINITY) > CLOSING_MS_MAX)
        return;
      await journal.inTurn(async () => {
        if (this.#writing === document) await journal.commit(batch);
      });
      if (!this.#closing && bytes >= CHECKPOINT_BATCH_BYTES) await this.#rest(bytes / BYTES_PER_MS);
      if (this.#writing !== document) return;
    }
    this.#stored = document.index;
  }

  #rest(ms: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#wake = resolve;
      Promise.resolve(this.#journal.env.timers?.sleep?.(ms)).then(resolve, reject);
    });
  }

  /** Each bucket is taken when its turn comes, so no old trie stays in memory. */
  *#batches(document: CheckpointDocument): Generator<{ readonly batch: Write[]; readonly bytes: number }> {
    const journal = this.#journal;
    const { rows } = journal.content;
    let batch: Write[] = [];
    let bytes = 0;
    for (const keyClass of REPLICATED_CLASSES) {
      for (let bucket = 0; bucket < BUCKETS; bucket++) {
        const packed = bucketOf(journal.content[keyClass], bucket);
        batch.push({ key: rows.trieRow(keyClass, bucket), value: packed.length > 0 ? packed : undefined });
        bytes += packed.length;
        if (bytes < CHECKPOINT_BATCH_BYTES) continue;
        yield { batch, bytes };
        batch = [];
        bytes = 0;
      }
    }
    yield { batch: [...batch, { key: rows.trieAt, value: encodeDocument(document, journal.sha256) }], bytes };
  }
}
