/**
 * Checks the resources that a secondary will need once it is promoted: audit devices, cluster port, certificates, clock and disk.
 * These are checked in advance, because a disaster is the wrong moment to find that a folder cannot be created. Pure:
 * `host-probe.ts` has the I/O.
 */

import { AUDIT, CERTIFICATE, CLOCK, CLUSTER_PORT, DISK } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { CAUSES } from '../../../model/ha/fitness.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import type { HostFacts } from '../deps.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';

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
const NO_OTHER_DEVICE = 'No other device works, so every request would fail after a promotion.';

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
  return [AUDIT.stop('No audit device takes entries on this host.', CAUSES.audit.remedy)];
}

function works({ problem, isFull }: AuditProbe): boolean {
  return problem === undefined && !isFull;
}

function auditChecks(audit: readonly AuditProbe[]): readonly Check[] {
  const allFail = auditFailure(audit) !== undefined;
  const onlyFiltered = allUnfilteredDevicesFail(audit);
  return audit.map(({ path, problem, isFull }): Check => {
    if (isFull)
      return AUDIT.of(path).warn(
        `The disk of the audit device is full on this host. ${audit.some(works) ? 'After a promotion, requests fail unless another device logs them.' : NO_OTHER_DEVICE}`,
        CAUSES.audit.remedy,
      );
    if (problem === undefined) return AUDIT.of(path).go('The audit device can be opened on this host.');
    const others = onlyFiltered
      ? 'Only devices with a filter work, so all other requests would fail after a promotion.'
      : 'Other devices will receive the audit log.';
    const effect = !audit.some(works) ? NO_OTHER_DEVICE : others;
    const reason = `The audit device cannot be opened on this host (${problem}). ${effect}`;
    const remedy =
      'Make its path writable or its collector reachable for this server, or enable another audit device on the primary and disable this one there.';
    return AUDIT.of(path)[allFail ? 'stop' : 'warn'](reason, remedy);
  });
}

function portCheck({ address, problem }: HostFacts['clusterPorts'][number]): Check {
  if (problem === undefined) return CLUSTER_PORT.of(address).go('The cluster port is available.');
  const reason = `Secondaries could not connect to this cluster: ${problem}.`;
  return CLUSTER_PORT.of(address).stop(reason, 'Free the port, or change cluster_address in the listener.');
}

export function certificateCheck(certificate: HostFacts['certificates'][number], now: number): Check {
  const { listener, validFrom = 0, validUntil, problem } = certificate;
  const remedy = 'Install a valid certificate and send SIGHUP to the server.';
  const failed = (reason: string) => CERTIFICATE.of(listener).stop(reason, remedy);
  if (problem !== undefined || validUntil === undefined)
    return { ...failed(`The certificate cannot be read: ${problem ?? 'no date'}.`), code: 'drift' };
  if (validFrom > now) return failed(`The certificate becomes valid in ${durationText(validFrom - now)}.`);
  const leftMs = validUntil - now;
  if (leftMs <= 0) return failed(`The certificate expired ${durationText(-leftMs)} ago.`);
  const reason = `The certificate is valid for another ${durationText(leftMs)}.`;
  return leftMs < CERTIFICATE_MS_MIN
    ? CERTIFICATE.of(listener).warn(reason, remedy)
    : CERTIFICATE.of(listener).go(reason);
}

function clockCheck(skewMs: number): Check {
  const absoluteSkewMs = Math.abs(skewMs);
  if (absoluteSkewMs < CLOCK_WARN_MS)
    return CLOCK.go(`The clock differs from the primary's by ${durationText(absoluteSkewMs)}.`);
  const direction = skewMs > 0 ? 'behind' : 'ahead of';
  const effect = skewMs > 0 ? 'later' : 'earlier';
  const reason = `The clock is ${durationText(absoluteSkewMs)} ${direction} the primary's: after a promotion tokens and leases expire that much ${effect}.`;
  const finding = absoluteSkewMs < CLOCK_STOP_MS ? CLOCK.warn : CLOCK.stop;
  return finding(reason, 'Synchronize both hosts with the same NTP source.');
}

function diskCheck({ freeBytes }: NonNullable<HostFacts['disk']>): Check {
  const mib = Math.floor(freeBytes / 1024 ** 2);
  const free = `${mib < 1024 ? `${mib} MiB` : `${(mib / 1024).toFixed(1)} GiB`} of disk space is free`;
  if (freeBytes >= DISK_WARN_BYTES) return DISK.go(`${free}.`);
  const finding = freeBytes >= DISK_STOP_BYTES ? DISK.warn : DISK.stop;
  const reason = `Only ${free}: writes fail when the disk is full.`;
  return finding(reason, 'Free disk space, or move the data to a larger disk.');
}
