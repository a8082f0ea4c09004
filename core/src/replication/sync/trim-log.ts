/** Applies the retention rule to the WAL of this cluster, whatever its role. */
import { assert } from '../../base/assert.ts';
import type { Env } from '../../base/env.ts';
import { LOG_RETAINED_RECORDS_MAX, SHIP_BYTES_MAX } from '../../base/limits.ts';
import type { Committing, Reading } from '../../storage/ledger/ledger.ts';
import { retainFrom, type WalFollower } from './retention.ts';

/** The number of WAL entries at the end from which the average entry size is estimated. */
const SAMPLE_RECORDS = 100;

export async function trimLog(
  env: Env,
  ledger: Reading & Committing,
  followers: readonly WalFollower[],
  bytesMax: number,
): Promise<void> {
  if (ledger.repairing()) return;
  const head = ledger.head().index;
  const oldest = ledger.oldest();
  const sampled = await ledger.read(Math.max(ledger.unbrokenFrom(), head - SAMPLE_RECORDS), SHIP_BYTES_MAX);
  const bytes = sampled.reduce((sum, record) => sum + record.bytes.length, 0);
  const recordBytes = sampled.length === 0 ? 0 : bytes / sampled.length;
  const from = retainFrom({ oldest, head, recordBytes }, followers, bytesMax);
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
  env.metrics.gauge('vault.logshipper.buffer.size', Math.round((head + 1 - from) * recordBytes));
}
