/** Decodes the writes of one WAL entry into the form from which secrets engines derive their events. */
import type { Bytes } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import type { CommittedWrite } from '../../../model/logical/mount-events.ts';
import type { BarrierControl, StoredWrite } from '../../../storage/barrier/barrier.ts';
import { parseFrozen } from '../../../storage/barrier/json-entry.ts';
import type { LogRecord } from '../../../storage/ledger/ledger.ts';

/**
 * Matches the storage prefix of a secrets engine. In the root namespace's identity store, which every login writes, only the OIDC
 * signing keys match.
 */
export const ENGINE_PREFIX_PATTERN =
  /^(?:(?:shared|local)\/logical\/[^/]+\/|shared\/identity\/(?=oidc\/key\/))/;

/**
 * Yields the writes of a WAL entry. A performance secondary commits many of its primary's entries as one, which keeps only the
 * last write of each key. `replicated` has them all, in order.
 */
export function* committedWrites(
  barrier: BarrierControl,
  { index, ops }: Pick<LogRecord, 'index' | 'ops'>,
  replicated: readonly StoredWrite[] | undefined,
): Generator<CommittedWrite & { readonly prefix: string }> {
  const exists = new Map(ops.map(({ key, was }) => [key, was !== undefined]));
  const isOfPrimary =
    replicated !== undefined &&
    ops.some(({ key }) => key.startsWith('shared/') && ENGINE_PREFIX_PATTERN.test(key));
  for (const { key, value } of isOfPrimary ? replicated : ops) {
    const prefix = ENGINE_PREFIX_PATTERN.exec(key)?.[0];
    if (prefix === undefined) continue;
    yield {
      prefix,
      key: key.slice(prefix.length),
      change: value === undefined ? 'delete' : exists.get(key) ? 'update' : 'create',
      comesWith: (other) => exists.has(prefix + other),
      document: <T>() =>
        (isOfPrimary ? undefined : barrier.cachedWrite(key, index, parseFrozen<T>)) ??
        parseFrozen<T>(plaintextOf(barrier, key, value)),
    };
    exists.set(key, value !== undefined);
  }
}

/** Decrypts the value of a committed write. Throws Fault if that fails, or if the write is a deletion. */
export function plaintextOf(barrier: BarrierControl, key: string, value: Bytes | undefined): Bytes {
  const plaintext = value && barrier.openEntry(key, value);
  if (plaintext === undefined) throw new Fault('a committed entry cannot be decrypted');
  return plaintext;
}
