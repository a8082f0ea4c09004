/**
 * The keyrings and the seal's entries in one round of a Merkle sync. Live data must unseal after a crash at any moment, so these
 * entries are written only together, as the primary had them at one time: first, so that all that is fetched can be decrypted,
 * and last, if they have changed meanwhile.
 */
import { type Bytes, sameValue, toHex, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import type { StoredWrite } from '../../storage/barrier/barrier.ts';
import type { Entry, Key } from '../../storage/engine/engine.ts';
import type { EncodedRecord, Ledger } from '../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import type { DifferenceTarget } from './by-differences.ts';
import type { SyncClient } from './client.ts';

export type KeyEntries = {
  readonly keys: readonly Key[];
  /** Calls `commit` with the own rows that must be stored with `writes`. */
  adopt(writes: readonly StoredWrite[], commit: (own: readonly Entry[]) => Promise<void>): Promise<void>;
};

type Parts = Pick<DifferenceTarget, 'replaced'> & { readonly ledger: Ledger; readonly primary: SyncClient };

export class KeyEntriesApart implements Pick<Ledger, 'patch' | 'patchFromWal'> {
  readonly #parts: Parts;
  readonly #entries: KeyEntries;
  readonly #hashes: readonly string[];
  readonly #held = new Map<Key, StoredWrite>();

  constructor(env: Env, parts: Parts, entries: KeyEntries) {
    this.#parts = parts;
    this.#entries = entries;
    this.#hashes = entries.keys.map((key) => toHex(env.crypto.sha256(utf8(key))));
  }

  /** The ledger stays whole until the primary's root key is under this cluster's seal. */
  async copyFirst(): Promise<void> {
    const { ledger, replaced } = this.#parts;
    const mine = await ledger.fetch('shared', this.#hashes, () => undefined);
    const theirs = await this.#ofPrimary();
    const writes = this.#changes(mine, theirs);
    if (writes.length === 0) return;
    // A fetch reads no snapshot, but two that agree have no commit within them.
    if (this.#changes(theirs, await this.#ofPrimary()).length > 0)
      throw new Fault('the primary changed its keys at the start of the sync');
    await this.#entries.adopt(writes, async (own) => {
      await ledger.beginRepair();
      await replaced?.(mine.filter(({ key }) => writes.some((write) => write.key === key)));
      await ledger.patch(writes, own);
    });
  }

  patch(writes: readonly StoredWrite[]): Promise<void> {
    for (const { key, value } of writes)
      if (this.#isKeyEntry(key)) this.#held.set(key, { key, value: value?.slice() });
    return this.#parts.ledger.patch(writes.filter(({ key }) => !this.#held.has(key)));
  }

  patchFromWal(records: readonly EncodedRecord[]): Promise<void> {
    const ops = records.flatMap(({ bytes }) => decodeRecord(bytes).ops);
    return ops.some(({ key }) => this.#isKeyEntry(key))
      ? this.patch(ops)
      : this.#parts.ledger.patchFromWal(records);
  }

  /** Only after the whole replay, which leaves them as they are at its head. */
  async writeHeld(): Promise<void> {
    const writes = [...this.#held.values()];
    if (writes.length > 0) await this.#entries.adopt(writes, (own) => this.#parts.ledger.patch(writes, own));
  }

  #isKeyEntry(key: Key): boolean {
    return this.#entries.keys.includes(key);
  }

  async #ofPrimary(): Promise<readonly Entry[]> {
    const found = new Map<Key, Entry>();
    await this.#parts.primary.ask(
      { kind: 'fetch-request', class: 'shared', keys: this.#hashes },
      async ({ entries }) => {
        for (const entry of entries) if (this.#isKeyEntry(entry.key)) found.set(entry.key, entry);
      },
    );
    return [...found.values()];
  }

  #changes(from: readonly Entry[], to: readonly Entry[]): readonly StoredWrite[] {
    return this.#entries.keys
      .map((key) => ({ key, value: valueIn(to, key) }))
      .filter(({ key, value }) => !sameValue(value, valueIn(from, key)));
  }
}

function valueIn(entries: readonly Entry[], key: Key): Bytes | undefined {
  return entries.find((entry) => entry.key === key)?.value;
}
