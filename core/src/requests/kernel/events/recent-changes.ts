/**
 * Reads the newest WAL entries to find the recently written secrets and recently ended leases. Catch-up events for reconnecting
 * subscribers send those first. The WAL survives an election, a restart and a promotion. Only one task calls this.
 */
import { paceOf } from '../../../base/pace.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { EncodedRecord, Op } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import type { Core } from '../core.ts';
import { ENGINE_PREFIX_PATTERN } from './committed-writes.ts';
import { isSecretLeaseKey, type LeaseChange, LeaseWatch } from './lease-events.ts';

const ENTRIES_MAX = 10_000;
const BYTES_MAX = 16 * 1024 * 1024;
/** The WAL is read forward only, so it is taken from its end in blocks. */
const BLOCK_ENTRIES = 64;
const READ_BYTES_MAX = 64 * 1024;

export class RecentChanges {
  readonly #core: Core;
  /** By the storage prefix of a mount: its written keys, each with the index of its last write. */
  readonly #written = new Map<string, Map<string, number>>();
  readonly #ended = new Map<string, LeaseChange>();
  #leases: LeaseWatch;
  /** The index of the last entry that has been read. */
  #index = 0;
  #bytes = 0;

  constructor(core: Core) {
    this.#core = core;
    this.#leases = new LeaseWatch(core.store);
  }

  /** Returns the recently written keys of the mount with this storage prefix, each with the WAL index of its last write. */
  writtenIn(prefix: string): ReadonlyMap<string, number> | undefined {
    return this.#written.get(prefix);
  }

  /** Returns the leases that ended recently, newest first. */
  endedLeases(): readonly LeaseChange[] {
    return [...this.#ended.values()].reverse();
  }

  /** Reads the WAL entries that were committed since the last call. */
  async update(): Promise<void> {
    const { barrier, env } = this.#core;
    const pace = paceOf(env);
    const head = barrier.ledger.head().index;
    if (this.#bytes > 2 * BYTES_MAX) this.#forget();
    const records = await this.#read(
      Math.max(this.#index, head - ENTRIES_MAX, barrier.ledger.oldest() - 1),
      head,
    );
    // What is known from before a gap may have been deleted since.
    if (records.length < head - this.#index) this.#forget();
    for (const { index, bytes } of records) {
      for (const op of decodeRecord(bytes).ops) {
        if (isSecretLeaseKey(op.key)) await this.#noteLease(op);
        else this.#noteWrite(op, index);
        await pace();
      }
      this.#bytes += bytes.length;
    }
    this.#index = head;
  }

  /** Reads the last entries after `after`, oldest first and without a gap. */
  async #read(after: number, head: number): Promise<readonly EncodedRecord[]> {
    const pace = paceOf(this.#core.env);
    const blocks: EncodedRecord[][] = [];
    let bytes = 0;
    for (let last = head; last > after; last -= BLOCK_ENTRIES) {
      const first = Math.max(after, last - BLOCK_ENTRIES) + 1;
      const block: EncodedRecord[] = [];
      while (first + block.length <= last) {
        const read = await this.#core.barrier.ledger.read(first + block.length, READ_BYTES_MAX);
        if (read.length === 0 || bytes > BYTES_MAX) return blocks.flat();
        for (const record of read.filter(({ index }) => index <= last)) {
          block.push(record);
          bytes += record.bytes.length;
        }
        await pace();
      }
      blocks.unshift(block);
    }
    return blocks.flat();
  }

  #noteWrite({ key, value }: Op, index: number): void {
    const prefix = ENGINE_PREFIX_PATTERN.exec(key)?.[0];
    if (prefix === undefined) return;
    const keys = this.#written.getOrInsertComputed(prefix, () => new Map());
    if (value === undefined) keys.delete(key.slice(prefix.length));
    else keys.set(key.slice(prefix.length), index);
  }

  async #noteLease({ key, value }: Op): Promise<void> {
    const plaintext = value && this.#core.barrier.openEntry(key, value);
    // The keyring may no longer have the key of an old entry.
    if (value !== undefined && plaintext === undefined) return;
    const change = await this.#leases.changeOf(key, plaintext && parseJsonEntry<SecretLease>(plaintext));
    if (change?.kind === 'renewed') this.#ended.delete(key);
    else if (change !== undefined) this.#ended.set(key, change);
  }

  #forget(): void {
    this.#written.clear();
    this.#ended.clear();
    this.#leases = new LeaseWatch(this.#core.store);
    this.#index = 0;
    this.#bytes = 0;
  }
}
