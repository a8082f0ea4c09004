/** The `replication` stanza. */

import {
  SAFETY_DEFAULTS,
  type SafetySettings,
  type WriteLeaseSettings,
} from '@holdfast/core/replication/dr/safety/settings';
import type { BlockReader } from './block-reader.ts';
import { readSafety } from './safety-settings.ts';

export type ReplicationConfig = {
  /** The most WAL that a primary keeps for lagging secondaries, bytes. Undefined selects the default. */
  readonly logRetainedBytesMax: number | undefined;
  /** Bytes per second that a sync may fetch; 0 is no limit. Our own setting. */
  readonly syncBytesPerSecond: number;
  /** How long a performance secondary waits for the result of a forwarded write, ms; undefined is the default. */
  readonly walWaitMs: number | undefined;
  readonly safety: SafetySettings;
  /** Clients may send `X-Vault-Forward` and `X-Vault-Inconsistent: forward-active-node`. Absent when they may not. */
  readonly forwardsViaHeader?: true;
};

export const REPLICATION_DEFAULTS: ReplicationConfig = {
  logRetainedBytesMax: undefined,
  syncBytesPerSecond: 0,
  walWaitMs: undefined,
  safety: SAFETY_DEFAULTS,
};

const IGNORED: Readonly<Record<string, string>> = {
  logshipper_buffer_length: 'the WAL kept for secondaries is bounded by bytes, see logshipper_buffer_size',
  replication_canary_write_interval_seconds: 'the lag in seconds is known without writes',
  resolver_discover_servers: 'a cluster has one address for its secondaries',
};

export function readReplication(reader: BlockReader): ReplicationConfig {
  const config: ReplicationConfig = {
    // Vault keeps this much in memory; here it is the part of the log that is kept on disk.
    logRetainedBytesMax: reader.size('logshipper_buffer_size')?.value || undefined,
    syncBytesPerSecond:
      reader.size('sync_bytes_per_second')?.value ?? REPLICATION_DEFAULTS.syncBytesPerSecond,
    // As in Vault, 0 is the default.
    walWaitMs: reader.duration('best_effort_wal_wait_duration')?.value || undefined,
    safety: readSafety(reader),
    ...(reader.bool('allow_forwarding_via_header')?.value && { forwardsViaHeader: true }),
  };
  // Vault forwards the requests of a token that a standby does not know yet. Here a standby knows every token.
  reader.needless('allow_forwarding_via_token');
  for (const [name, why] of Object.entries(IGNORED)) reader.ignored(name, why);
  reader.finish();
  return config;
}

/**
 * Merges a top-level `fence` block, which configures the write lease. The one inside `replication` takes precedence, but cannot
 * undo `stop_reads`.
 */
export function withFence(
  config: ReplicationConfig,
  fence: WriteLeaseSettings | undefined,
): ReplicationConfig {
  const first = config.safety.writeLease ?? fence;
  const writeLease = first && fence?.stopsReads ? { ...first, stopsReads: true } : first;
  return { ...config, safety: { ...config.safety, writeLease } };
}
