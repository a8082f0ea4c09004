/**
 * Merges consecutive `records` frames, each a list of WAL entries from the primary, so that a secondary applies them in one
 * commit.
 */
import { assert } from '../../../base/assert.ts';
import { GROUP_COMMIT_TRANSACTIONS_MAX, SHIP_BYTES_MAX } from '../../../base/limits.ts';
import type { Records } from '../protocol/stream.ts';

/** A batch is full after four full frames. Large batches help on a Raft cluster, where each commit waits for a quorum. */
const BATCH_BYTES_MAX: number = 3.5 * SHIP_BYTES_MAX;

export class RecordBatch {
  #frames: Records[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= BATCH_BYTES_MAX || this.#frames.length >= GROUP_COMMIT_TRANSACTIONS_MAX;
  }

  add(frame: Records): void {
    assert(!this.isFull, 'a full batch is applied before the next frame is read');
    this.#frames.push(frame);
    for (const { bytes } of frame.records) this.#bytes += bytes.length;
  }

  /** Empties the batch into one frame, which has the head of the last. Undefined when the batch is empty. */
  take(): Records | undefined {
    const last = this.#frames.at(-1);
    if (last === undefined) return undefined;
    const records = this.#frames.flatMap((frame) => frame.records);
    this.#frames = [];
    this.#bytes = 0;
    return { ...last, records };
  }
}
