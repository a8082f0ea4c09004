/**
 * Computes failover readiness: whether this cluster can take over, and up to what time its data is complete. It cannot take over
 * if any check fails. This file does no I/O.
 */

import { AUDIT, DRILL, passed, SEAL, STORAGE } from '@holdfast/api/checks';
import { CHECK_NAMES, type Check, type Readiness } from '@holdfast/api/failover';
import { worstOf } from '@holdfast/api/severity';
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import type { LastCheck } from '../../dr/facts/last-check.ts';
import { lagRecords, lagUnknownSince, missingRecords, unappliedRecords } from '../../dr/facts/outlook.ts';
import type { SealReport } from '../../dr/protocol/seal-report.ts';
import type { Promotion } from '../../dr/rows.ts';
import { isRefusedByPrimary } from '../../dr/secondary/view.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { durationText, timeOrNull, utc, walEntries } from '../../skeleton/words.ts';
import type { LastDrill } from '../facts/last-drill.ts';
import { lostWritesOf } from '../facts/lost-writes.ts';
import { type Protection, protectionOf } from '../facts/protection.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import { sourceSummary } from '../facts/source.ts';
import { clusterNameOf, daysSince } from '../facts/words.ts';
import { finding } from '../findings/table.ts';
import { hostChecks, type ProbeResults } from './host-checks.ts';
import { keysCheck } from './keys-check.ts';
import { ownSealCheck, peerSealChecks } from './seal-checks.ts';
import { secondaryChecks } from './secondary-checks.ts';

export type StoredFacts = {
  readonly seal: SealConfig | undefined;
  /** Whether a DR operation token exists. */
  readonly hasToken: boolean;
  readonly check: LastCheck | undefined;
  readonly drill: LastDrill | undefined;
  readonly promotion: Promotion | undefined;
  readonly secondaries: readonly string[];
};

export type ReadinessFacts = {
  readonly snapshot: DrSnapshot;
  /** Undefined when the storage cannot be read, and during the initial sync. */
  readonly stored: StoredFacts | undefined;
  readonly probe: ProbeResults | undefined;
  /** The checks that read storage themselves: safety, versions, key material, backups and Raft. */
  readonly otherChecks: readonly Check[];
  /** When a quorum last used the current key shares, ms since 1970. */
  readonly quorumTime: number | undefined;
  /** Undefined under a Shamir seal. */
  readonly autoSeal?: SealReport | undefined;
  readonly promotionWaitMs: number;
  /** The write lease has lapsed, and `stop_reads` is set. */
  readonly isOutOfService: boolean;
};

/** One drill every quarter. */
const DRILL_DAYS_MAX = 92;
export const COMMIT_MS_MAX = 1000;
const UNKNOWN = {
  complete_until: null,
  records_behind: null,
  lag_unknown_since: null,
  checked_at: null,
} as const;

export function readinessOf(facts: ReadinessFacts): Readiness {
  const { snapshot, probe } = facts;
  const { role, self } = snapshot;
  const serves = role === 'primary' || role === 'disabled';
  const checks = [
    ...(snapshot.isExported ? [finding('exported')] : []),
    ...facts.otherChecks,
    ...(serves ? primaryChecks(facts) : [...secondaryChecks(snapshot), ...takeOverChecks(facts)]),
    ...(hostChecks(snapshot, probe) ?? []),
    ...(role === 'bootstrapping' ? [] : [sealCheck(facts), storageCheck(facts)]),
    ...peerSealChecks(snapshot),
  ].toSorted((one, other) => CHECK_NAMES.indexOf(one.name) - CHECK_NAMES.indexOf(other.name));
  return {
    ...UNKNOWN,
    cluster_name: self.clusterName ?? '',
    state: worstOf(checks),
    checked_at: timeOrNull(probe?.time),
    checks,
    ...(serves ? primarySummary(facts, checks) : secondarySummary(facts, checks)),
  };
}

export function sealedReadiness(name: string, hasAutoSeal = false): Readiness {
  const check = finding('sealed', { hasAutoSeal });
  const summary = `${name || 'This cluster'} can take over: no. ${check.reason}`;
  return { ...UNKNOWN, cluster_name: name, state: 'stop', can_take_over: false, summary, checks: [check] };
}

function primarySummary({ snapshot, isOutOfService }: ReadinessFacts, checks: readonly Check[]) {
  const leading = checks.filter(({ state }, at) => at === 0 || state === 'stop').map(({ reason }) => reason);
  return {
    can_take_over: null,
    summary: `${clusterNameOf(snapshot.self)} ${isOutOfService || snapshot.isExported ? 'is out of service' : 'is serving clients'}. ${leading.join(' ')}`,
  };
}

function secondarySummary({ snapshot, promotionWaitMs }: ReadinessFacts, checks: readonly Check[]) {
  const { view, self, now } = snapshot;
  const { contact, source } = view;
  const wait =
    promotionWaitMs > 0
      ? ` A manual failover waits ${durationText(promotionWaitMs)} for the end of the write lease; a switchover or failback does not.`
      : '';
  const failed = checks.find(({ state }) => state === 'stop');
  const behind = missingRecords(snapshot);
  const lastComplete = contact?.sealed && behind === 0 ? contact.time : contact?.complete;
  const complete = behind === undefined && source === undefined ? undefined : lastComplete;
  const since = lagUnknownSince(snapshot);
  const until = complete === undefined ? '' : `Complete until ${utc(complete, now)}`;
  // On a warm standby: the source Vault or OpenBao cluster is accepting, or has accepted, writes that this cluster does not
  // receive.
  const isStale =
    source?.state === 'blocked' || (source?.serves && !['starting', 'following'].includes(source.state));
  const yes = source
    ? `${isStale ? 'yes, but only with stale data, which lacks later writes and revocations' : 'yes'}. ${until}. ${sourceSummary(source)} ${SOURCE_TEXT.limits}`
    : `yes. ${lagText(until, lagRecords(snapshot), since === undefined ? '' : utc(since, now), isRefusedByPrimary(view))}`;
  return {
    can_take_over: failed === undefined,
    summary: `${clusterNameOf(self)} can take over: ${failed === undefined ? yes + wait : `no. ${failed.reason}`}`,
    complete_until: timeOrNull(complete),
    records_behind: lagRecords(snapshot) ?? null,
    lag_unknown_since: timeOrNull(since),
  };
}

function lagText(until: string, behind: number | undefined, since: string, isRefused: boolean): string {
  if (behind !== undefined) return `${until && `${until}, `}${walEntries(behind)} behind.`;
  if (since === '') return 'Its lag is unknown.';
  const primary = isRefused ? 'is up but does not replicate to this cluster' : 'is unreachable';
  return `The primary ${primary}, and the lag is unknown since ${since}. ${until && `${until}. `}Later writes may be missing.`;
}

function primaryChecks({ snapshot, stored }: ReadinessFacts): readonly Check[] {
  const link = protectionCheck(protectionOf(snapshot, stored?.secondaries ?? []));
  const lost = stored && lostWritesOf(snapshot, stored.promotion);
  // A lost key version stays lost until an operator acts.
  return lost?.state === 'stranded' ? [link, finding('stranded-writes', lost)] : [link];
}

function protectionCheck(protection: Protection): Check {
  const { known, connected, caughtUp } = protection;
  const unprotected = finding('unprotected', protection);
  return caughtUp > 0 && connected >= known ? passed(unprotected) : unprotected;
}

/** The checks that only a promotable cluster needs. */
function takeOverChecks(facts: ReadinessFacts): readonly Check[] {
  const { stored, probe, quorumTime } = facts;
  const { now } = facts.snapshot;
  const hasAutoSeal = facts.autoSeal !== undefined;
  const setUp = facts.snapshot.ledger.epochs()[0]?.time;
  return [
    stored?.seal &&
      keysCheck({ seal: stored.seal, hasToken: stored.hasToken, quorumTime, hasAutoSeal, setUp }, now),
    stored && drillCheck(stored.drill, setUp ?? 0, now),
    probe?.audit.length === 0 ? AUDIT.go('No audit device is enabled.') : undefined,
  ].filter((check) => check !== undefined);
}

function sealCheck({ probe, autoSeal }: ReadinessFacts): Check {
  if (probe?.keyringOpens === false) return finding('root-key-outdated');
  return autoSeal ? ownSealCheck(autoSeal) : SEAL.go('This node is unsealed.');
}

function storageCheck({ probe, stored, snapshot }: ReadinessFacts): Check {
  const { now, unverified, ledger } = snapshot;
  if (snapshot.isDamaged) return finding('damaged');
  if (stored === undefined) return finding('storage-unreadable');
  const failure = ledger.inbox?.failure;
  if (failure !== undefined) return finding('apply-fails', { records: unappliedRecords(snapshot), failure });
  if (probe?.commit === 'failed') return finding('write-failed');
  if (stored.check?.corrupted) return finding('corruption-found', { time: stored.check.time, now });
  const ms = probe?.commit ?? 0;
  if (ms > COMMIT_MS_MAX) return finding('write-slow', { ms });
  if (unverified !== undefined) return finding('data-unverified');
  const checked = stored.check && utc(stored.check.time, now);
  return STORAGE.go(`The storage is healthy.${checked ? ` All data was intact at ${checked}.` : ''}`);
}

function drillCheck(drill: LastDrill | undefined, setUp: number, now: number): Check {
  const days = daysSince(drill?.time ?? setUp, now);
  if (drill === undefined)
    return days <= DRILL_DAYS_MAX
      ? DRILL.go('No drill has run on this cluster. The deployment is new.')
      : finding('no-drill');
  const due = finding('drill-due', { hasPassed: drill.passed, days });
  return drill.passed && days <= DRILL_DAYS_MAX ? passed(due) : due;
}
