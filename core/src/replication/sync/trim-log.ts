/** Applies the retention rule to the WAL of this cluster, whatever its role. */
import { assert } from '../../base/assert.ts';
import type { Env } from '../../base/env.ts';
import { LOG_RETAINED_RECORDS_MAX } from '../../base/limits.ts';
import type { Committing, Reading } from '../../storage/ledger/ledger.ts';
import { retainFrom, type WalFollower } from './retention.ts';

export async function trimLog(
  env: Env,
  ledger: Reading & Committing,
  followers: readonly WalFollower[],
  bytesMax: number,
): Promise<void> {
  const size = await ledger.logSize(bytesMax);
  if (ledger.repairing()) return;
  const head = ledger.head().index;
  const oldest = ledger.oldest();
  // Until the WAL is counted, nothing is truncated for its size.
  const from = retainFrom({ oldest, head, fitsFrom: size?.fitsFrom ?? oldest }, followers);
  assert(
    from >= oldest && from <= head + 1,
    'the log is truncated only from the front, and not past its head',
  );
  if (from > oldest) {
    const started = env.clock.monotonic();
    await ledger.truncateBefore(from);
    env.metrics.sample('vault.replication.wal.gc', env.clock.monotonic() - started);
    env.metrics.gauge('vault.wal.gc.deleted', from - oldest);
  }
  env.metrics.gauge('vault.wal.gc.total', head + 1 - from);
  env.metrics.gauge('vault.logshipper.buffer.length', head + 1 - from);
  env.metrics.gauge('vault.logshipper.buffer.max_length', LOG_RETAINED_RECORDS_MAX);
  env.metrics.gauge('vault.logshipper.buffer.max_size', bytesMax);
  const kept = size && (await ledger.logSize(bytesMax));
  if (kept !== undefined) env.metrics.gauge('vault.logshipper.buffer.size', kept.bytes);
}
