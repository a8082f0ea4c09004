/** The replicated entries that change with the root key, and the IDs by which two clusters compare their root keys. */
import { type Bytes, utf8 } from '../../../base/bytes.ts';
import { type BarrierControl, ROOT_KEY_ENTRIES, ROOT_KEYS_KEY } from '../../../storage/barrier/barrier.ts';
import { rootKeyInfoIn } from '../../../storage/barrier/root-keys.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import type { EncodedRecord } from '../../../storage/ledger/ledger.ts';
import { writesKey } from '../../../storage/ledger/wal/record.ts';
import { ROOT_KEY_IDS_MAX } from './frames.ts';

/** A secondary writes these entries in one commit. With only some of them, no key would unseal it. Only 0.5.0 stores the last. */
export const KEY_ENTRIES: readonly string[] = [...ROOT_KEY_ENTRIES, featureKey('root-key-rotation')];

const ROOT_KEYS_NAME = utf8(ROOT_KEYS_KEY);

export function isRotation({ bytes }: EncodedRecord): boolean {
  return writesKey(bytes, ROOT_KEYS_NAME);
}

/**
 * Returns the root key ID of data that has this value of `ROOT_KEYS_KEY`. Without a value, it is the first key of the replication
 * set.
 */
export function rootKeyIdFor(barrier: BarrierControl, stored: Bytes | undefined): string {
  const { id, retired } = barrier.rootKeyInfo();
  return stored === undefined ? (retired.at(-1) ?? id) : rootKeyInfoIn(stored).id;
}

/**
 * Lists the root key IDs, newest first. A truncated list still ends with the first key, which every cluster of the replication
 * set holds.
 */
export function rootKeyIdsOf(barrier: BarrierControl): readonly string[] {
  const { id, retired } = barrier.rootKeyInfo();
  return [id, ...retired.filter((_, at) => at < ROOT_KEY_IDS_MAX - 2 || at === retired.length - 1)];
}
