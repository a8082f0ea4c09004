/**
 * Checks the resources that a secondary will need once it is promoted: audit devices, cluster port, certificates, clock and disk.
 * These are checked in advance, because a disaster is the wrong moment to find that a folder cannot be created. Pure:
 * `host-probe.ts` has the I/O.
 */

import { AUDIT, CLOCK, CLUSTER_PORT, DISK, passed } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { durationText, utc } from '../../skeleton/words.ts';
import type { HostFacts } from '../deps.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import { freeSpaceText } from '../findings/host.ts';
import { finding } from '../findings/table.ts';

/** A replicated audit device, opened as a promotion would open it. */
export type AuditProbe = {
  readonly path: string;
  readonly problem: string | undefined;
  /** It opens, but its disk is full. */
  readonly isFull?: boolean;
  readonly hasFilter?: boolean;
  /** The probe timed out, and the previous result remains. */
  readonly isLate?: boolean;
};

export type ProbeResults = {
  readonly audit: readonly AuditProbe[];
  readonly host: HostFacts | undefined;
  /** Wall clock, ms since 1970. */
  readonly time?: number;
  /** Duration of the test write, ms. */
  readonly commit?: number | 'failed' | undefined;
  readonly keyringOpens?: boolean;
};

const CERTIFICATE_MS_MIN: number = 14 * 24 * 60 * 60 * 1000;
/** Tokens and leases expire by the primary's clock, so a skew shortens or extends them all. */
const CLOCK_WARN_MS = 5000;
const CLOCK_STOP_MS = 300_000;
const DISK_WARN_BYTES: number = 1024 ** 3;
const DISK_STOP_BYTES: number = 64 * 1024 ** 2;

/** Converts the results of a host probe to readiness checks. */
export function probeChecks(
  probe: ProbeResults,
  facts: { readonly now: number; readonly clockSkewMs: number | undefined },
): readonly Check[] {
  const { host } = probe;
  return [
    ...auditChecks(probe.audit),
    ...(host?.clusterPorts.map(portCheck) ?? []),
    ...(host?.certificates.map((certificate) => certificateCheck(certificate, facts.now)) ?? []),
    ...(facts.clockSkewMs === undefined ? [] : [clockCheck(facts.clockSkewMs)]),
    ...(host?.disk === undefined ? [] : [diskCheck(host.disk)]),
  ];
}

/** Returns the checks from the last probe and the current state of the link. Undefined before the first probe. */
export function hostChecks(
  { view, now }: DrSnapshot,
  probe: ProbeResults | undefined,
): readonly Check[] | undefined {
  const clockSkewMs = view.heardMonotonic === undefined ? undefined : view.clockSkewMs;
  const measured = view.connection === 'ready' ? undefined : view.contact?.time;
  const dated = (check: Check): Check =>
    check.name === 'clock' && measured !== undefined
      ? { ...check, reason: `${check.reason} Last measured at ${utc(measured, now)}.` }
      : check;
  return probe && probeChecks(probe, { now, clockSkewMs }).map(dated);
}

/** Why every request would fail after a promotion; undefined when an audit device works, or none is enabled. */
export function auditFailure(audit: readonly AuditProbe[]): string | undefined {
  const failing = audit.filter(({ problem }) => problem !== undefined);
  if (audit.length === 0 || failing.length < audit.length) return undefined;
  return failing.map(({ path, problem }) => `${path} (${problem})`).join(', ');
}

/** Whether unfiltered audit devices exist and all of them are failing or full. Requests that match no filter would then fail. */
export function allUnfilteredDevicesFail(audit: readonly AuditProbe[]): boolean {
  const general = audit.filter(({ hasFilter }) => !hasFilter);
  return general.length > 0 && !general.some(works);
}

/**
 * Returns the audit checks for automatic failover. They fail only if no request at all could be audited. `isUnfit` means that
 * this node failed to write a test audit entry.
 */
export function unattendedAuditChecks(audit: readonly AuditProbe[], isUnfit: boolean): readonly Check[] {
  const filtered = audit.filter(({ hasFilter }) => hasFilter);
  const servesSome = filtered.length === audit.length || filtered.some(works);
  if (servesSome || !(isUnfit || allUnfilteredDevicesFail(audit))) return [];
  return [finding('no-audit-entries')];
}

function works({ problem, isFull }: AuditProbe): boolean {
  return problem === undefined && !isFull;
}

function auditChecks(audit: readonly AuditProbe[]): readonly Check[] {
  const ifUnopened = auditFailure(audit) === undefined ? 'audit-device-fails' : 'every-audit-device-fails';
  const others = !audit.some(works) ? 'none' : allUnfilteredDevicesFail(audit) ? 'filtered' : 'some';
  return audit.map(({ path, problem, isFull }): Check => {
    if (isFull) return finding('audit-disk-full', { path, others });
    if (problem === undefined) return AUDIT.of(path).go('The audit device can be opened on this host.');
    return finding(ifUnopened, { path, problem, others });
  });
}

function portCheck({ address, problem }: HostFacts['clusterPorts'][number]): Check {
  if (problem === undefined) return CLUSTER_PORT.of(address).go('The cluster port is available.');
  return finding('cluster-port-taken', { address, problem });
}

export function certificateCheck(certificate: HostFacts['certificates'][number], now: number): Check {
  const { listener, validFrom = 0, validUntil, problem } = certificate;
  if (problem !== undefined || validUntil === undefined)
    return finding('certificate-unreadable', { listener, problem: problem ?? 'no date' });
  if (validFrom > now) return finding('certificate-early', { listener, ms: validFrom - now });
  const leftMs = validUntil - now;
  if (leftMs <= 0) return finding('certificate-expired', { listener, ms: -leftMs });
  const expiring = finding('certificate-expiring', { listener, ms: leftMs });
  return leftMs < CERTIFICATE_MS_MIN ? expiring : passed(expiring);
}

function clockCheck(skewMs: number): Check {
  const absoluteSkewMs = Math.abs(skewMs);
  if (absoluteSkewMs < CLOCK_WARN_MS)
    return CLOCK.go(`The clock differs from the primary's by ${durationText(absoluteSkewMs)}.`);
  return finding(absoluteSkewMs < CLOCK_STOP_MS ? 'clock-skewed' : 'clock-far-off', { skewMs });
}

function diskCheck({ freeBytes }: NonNullable<HostFacts['disk']>): Check {
  if (freeBytes >= DISK_WARN_BYTES) return DISK.go(`${freeSpaceText(freeBytes)}.`);
  return finding(freeBytes >= DISK_STOP_BYTES ? 'disk-filling' : 'disk-full', { freeBytes });
}
