/**
 * Reads the safety settings of the `replication` stanza: what a write waits for (`durability`), the write lease (the `fence`
 * block), the grace period of leases and tokens after a failover, and the timing of a switchover.
 */
import { SECONDARIES_MAX } from '@holdfast/core/base/limits';
import { goDuration } from '@holdfast/core/base/time';
import { DURABILITY_FORMS, parseDurability } from '@holdfast/core/model/mounts/durability';
import {
  DURABILITY_TIMEOUT_MS_MAX,
  FORWARDING_MS_MAX,
  SAFETY_DEFAULTS,
  type SafetySettings,
  WRITE_LEASE_DEFAULTS,
  WRITE_LEASE_MS_MAX,
  WRITE_LEASE_MS_MIN,
  type WriteLeaseSettings,
} from '@holdfast/core/replication/dr/safety/settings';
import type { BlockReader } from './block-reader.ts';

export function readSafety(reader: BlockReader): SafetySettings {
  const fence = reader.block('fence');
  const timeoutMs = durationWithin(reader, 'durability_timeout', 1, DURABILITY_TIMEOUT_MS_MAX);
  return {
    durability: readDurability(reader) ?? SAFETY_DEFAULTS.durability,
    durabilityTimeoutMs: timeoutMs ?? SAFETY_DEFAULTS.durabilityTimeoutMs,
    suspendOnPromotion: reader.bool('suspend_on_promotion')?.value ?? SAFETY_DEFAULTS.suspendOnPromotion,
    writeLease: fence && readFence(fence),
    leaseGraceMs: reader.duration('lease_grace')?.value ?? SAFETY_DEFAULTS.leaseGraceMs,
    tokenGrace: reader.bool('token_grace')?.value ?? SAFETY_DEFAULTS.tokenGrace,
    overlapMs:
      durationWithin(reader, 'switchover_overlap', 0, FORWARDING_MS_MAX) ?? SAFETY_DEFAULTS.overlapMs,
    forwardingMs:
      durationWithin(reader, 'switchover_forwarding', 0, FORWARDING_MS_MAX) ?? SAFETY_DEFAULTS.forwardingMs,
  };
}

/** Reads a `fence` block, which configures the write lease. Returns undefined, for no write lease, if `require_secondaries` is 0. */
export function readFence(reader: BlockReader): WriteLeaseSettings | undefined {
  const secondaries =
    reader.int('require_secondaries', 0, SECONDARIES_MAX)?.value ?? WRITE_LEASE_DEFAULTS.secondaries;
  const ttlMs =
    durationWithin(reader, 'ttl', WRITE_LEASE_MS_MIN, WRITE_LEASE_MS_MAX) ?? WRITE_LEASE_DEFAULTS.ttlMs;
  const stopReads = reader.bool('stop_reads');
  if (stopReads?.value && secondaries === 0)
    reader.findings.problem(
      stopReads.place,
      '"stop_reads" needs a write lease: "require_secondaries" must be at least 1',
    );
  reader.finish();
  return secondaries === 0
    ? undefined
    : { secondaries, ttlMs, ...(stopReads?.value && { stopsReads: true }) };
}

function readDurability(reader: BlockReader): SafetySettings['durability'] | undefined {
  const given = reader.string('durability');
  if (given === undefined) return undefined;
  if (given.value.trim().toLowerCase() === 'semi-sync') return 'semi-sync';
  const secondaries = parseDurability(given.value);
  if (secondaries === undefined)
    reader.findings.problem(given.place, `"durability" must be "semi-sync", ${DURABILITY_FORMS}`);
  return secondaries;
}

function durationWithin(reader: BlockReader, name: string, minMs: number, maxMs: number): number | undefined {
  const given = reader.duration(name);
  if (given === undefined) return undefined;
  if (given.value >= minMs && given.value <= maxMs) return Math.round(given.value);
  reader.findings.problem(given.place, `"${name}" must be from ${goDuration(minMs)} to ${goDuration(maxMs)}`);
  return undefined;
}
