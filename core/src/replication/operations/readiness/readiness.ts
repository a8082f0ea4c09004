/**
 * Computes failover readiness: whether this cluster can take over, and up to what time its data is complete. It cannot take over
 * if any check fails. This file does no I/O.
 */

import { AUDIT, DRILL, LINK, LOST_WRITES, SEAL, STORAGE, WRITES } from '@holdfast/api/checks';
import { AFTER_EXPORT } from '@holdfast/api/conditions/shared-advice';
import { UNVERIFIED } from '@holdfast/api/dr-status';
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
import { type Protection, protectionOf, protectionText } from '../facts/protection.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import { sourceSummary } from '../facts/source.ts';
import { clusterNameOf, daysAgo, daysSince, OR_BATCH_TOKEN } from '../facts/words.ts';
import { DAMAGE_REMEDY } from './check.ts';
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
const EXPORTED = WRITES.stop(
  'The data was exported to Vault or OpenBao, so no cluster of this set serves clients.',
  AFTER_EXPORT,
);

export function readinessOf(facts: ReadinessFacts): Readiness {
  const { snapshot, probe } = facts;
  const { role, self } = snapshot;
  const serves = role === 'primary' || role === 'disabled';
  const checks = [
    ...(snapshot.isExported ? [EXPORTED] : []),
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
  const remedy = hasAutoSeal
    ? 'Run "holdfast status" for the cause. The node unseals itself once its key service works, unless an operator sealed it.'
    : 'Run "holdfast operator unseal". A DR secondary uses the key shares of its primary.';
  const check = { ...SEAL.stop('This node is sealed.', remedy), code: 'sealed' } as const;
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
  if (lost?.state !== 'stranded') return [link];
  // A lost key version stays lost until an operator acts.
  const remedy = `List the writes with "holdfast operator dr put-back", and put them back with -all or by path. If you leave any out, delete the set with "stranded -drop ID" (with -dr-token on a DR secondary) on the cluster that keeps it. ${OR_BATCH_TOKEN}`;
  return [link, LOST_WRITES.warn(lost.summary, remedy)];
}

function protectionCheck(protection: Protection): Check {
  const { known, connected, caughtUp } = protection;
  const absent =
    connected > 0 && connected < known ? ` Not connected: ${known - connected} of ${known}.` : '';
  const reason = protectionText(protection) + absent;
  const remedy =
    known === 0
      ? 'Add a DR secondary, or rejoin a former one with "holdfast operator dr follow".'
      : 'Run "holdfast operator dr status" on each secondary, and revoke those that are permanently lost.';
  return caughtUp > 0 && absent === '' ? LINK.go(reason) : LINK.warn(reason, remedy);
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
  if (probe?.keyringOpens !== false)
    return autoSeal ? ownSealCheck(autoSeal) : SEAL.go('This node is unsealed.');
  const reason = 'The primary has changed its root key, and this node still holds the old one.';
  return SEAL.warn(
    reason,
    'If the primary is lost, seal this node and unseal it with the latest key shares.',
  );
}

function storageCheck({ probe, stored, snapshot }: ReadinessFacts): Check {
  const { now, unverified, ledger } = snapshot;
  const remedy = 'Check the disk or database, and the server log.';
  if (snapshot.isDamaged)
    return { ...STORAGE.stop('The stored data is damaged.', DAMAGE_REMEDY), code: 'damage' };
  if (stored === undefined) return STORAGE.stop('The storage cannot be read.', remedy);
  if (ledger.inbox?.failure !== undefined) {
    const reason = `A promotion must first apply ${walEntries(unappliedRecords(snapshot))}, and that fails: ${ledger.inbox.failure}.`;
    return STORAGE.stop(reason, remedy);
  }
  if (probe?.commit === 'failed') return STORAGE.stop('The storage failed a test write.', remedy);
  const checked = stored.check && utc(stored.check.time, now);
  if (stored.check?.corrupted) {
    const again = 'The repair is being verified.';
    return STORAGE.warn(`The Merkle check at ${checked} found corruption.`, again);
  }
  const ms = probe?.commit ?? 0;
  if (ms > COMMIT_MS_MAX) return STORAGE.warn(`A test write took ${durationText(ms)}.`, remedy);
  if (unverified !== undefined) {
    const wait = 'The verification runs in the background. A promotion need not wait for it.';
    return STORAGE.warn(`The data is ${UNVERIFIED}.`, wait);
  }
  return STORAGE.go(`The storage is healthy.${checked ? ` All data was intact at ${checked}.` : ''}`);
}

function drillCheck(drill: LastDrill | undefined, setUp: number, now: number): Check {
  const remedy = `Run "holdfast operator dr drill -dr-token=-" on this cluster. ${OR_BATCH_TOKEN}`;
  if (drill === undefined) {
    const reason = 'No drill has run on this cluster.';
    return daysSince(setUp, now) <= DRILL_DAYS_MAX
      ? DRILL.go(`${reason} The deployment is new.`)
      : DRILL.warn(reason, remedy);
  }
  const days = daysSince(drill.time, now);
  const reason = `The last drill ${drill.passed ? 'passed' : 'failed'} ${daysAgo(days)}.`;
  return drill.passed && days <= DRILL_DAYS_MAX ? DRILL.go(reason) : DRILL.warn(reason, remedy);
}
