/** Changes stored entries behind the ledger's back, on either layout. */
import assert from 'node:assert/strict';
import type { Bytes } from '../base/bytes.ts';
import type { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import { flipped } from '../storage/ledger/testing/world.ts';

export type StoredEntry = {
  readonly value: Bytes;
  flip(): void;
  remove(): void;
  /** Stores the value that it had, under a key with this ending. */
  copyTo(ending: string): void;
};

/** The entry whose key has this ending. Unless the WAL is kept, no other copy of it stays on the disk. */
export async function storedEntry(
  { ledger, volume }: { readonly ledger: Ledger; readonly volume: VolumeDisk },
  ending: string,
  wal: 'kept' | 'trimmed' = 'trimmed',
): Promise<StoredEntry> {
  if (wal === 'trimmed') await ledger.truncateBefore(ledger.head().index + 1);
  await ledger.compact();
  for (const { rows } of [volume.root, ...[...volume.tables.values()].map(({ disk }) => disk)]) {
    for (const [key, value] of rows.entries('', undefined)) {
      if (!key.endsWith(ending)) continue;
      return {
        value,
        flip: () => void rows.set(key, flipped(value)),
        remove: () => void rows.delete(key),
        copyTo: (other) => void rows.set(key.slice(0, -ending.length) + other, value),
      };
    }
  }
  assert.fail(`no stored key ends with ${ending}`);
}
