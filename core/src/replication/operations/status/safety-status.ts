/**
 * Builds the fields of a primary's status that describe its write lease and synchronous replication, which the API calls
 * `durability`. `guard.mostWanted()` is the largest number of secondaries that any write must wait for. A suspension lets the
 * primary write without them.
 */
import type { DurabilityStatus, SafetyStatus, WriteLeaseStatus } from '@holdfast/api/dr-status';
import { rfc3339 } from '../../../base/time.ts';
import { durabilityText } from '../../../model/mounts/durability.ts';
import type { WriteGuard, WriteLease } from '../../dr/safety/write-guard.ts';
import { modeStatus } from '../facts/durability-mode.ts';

export async function safetyStatus(guard: WriteGuard): Promise<SafetyStatus> {
  const required = await guard.mostWanted();
  const lease = guard.lease();
  const suspension = guard.suspension();
  return {
    ...(guard.hasMode && { durability_mode: modeStatus(guard.mode()) }),
    ...(lease && { write_lease: leaseStatus(lease) }),
    ...(required > 0 && { durability: await durabilityStatus(guard, required) }),
    ...(suspension && {
      safety_suspended: {
        reason: suspension.reason,
        time: rfc3339(suspension.time),
        partial: suspension.mounts !== undefined,
        ...(suspension.mounts?.length === 0 && { lease_only: true }),
      },
    }),
  };
}

function leaseStatus(lease: WriteLease): WriteLeaseStatus {
  return {
    state: lease.state,
    require_secondaries: lease.secondaries,
    ttl_ms: lease.ttlMs,
    remaining_ms: Math.floor(lease.remainingMs),
    granted_by: lease.grants.map(({ id }) => id).sort(),
    exclusive: lease.exclusive,
    ...(lease.stopsReads && { stop_reads: true }),
  };
}

async function durabilityStatus(guard: WriteGuard, required: number): Promise<DurabilityStatus> {
  const { durability } = guard.settings;
  const following = guard.following().map(({ id }) => id);
  const unsuspended = following.length >= required ? 'ok' : 'blocked';
  const suspension = guard.suspension();
  // A mount that the suspension leaves out may still refuse writes.
  const isBlocked = suspension?.mounts !== undefined && (await guard.blockage()) !== undefined;
  return {
    state: suspension === undefined ? unsuspended : isBlocked ? 'blocked' : 'suspended',
    default: durability === 'semi-sync' ? durability : durabilityText(durability),
    required_secondaries: required,
    following: following.sort(),
    timeout_ms: guard.settings.durabilityTimeoutMs,
  };
}
