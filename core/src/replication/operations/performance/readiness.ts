/** The readiness of a performance secondary or primary, from its status. Pure. */

import {
  AUDIT,
  CLOCK,
  EPOCH,
  EQUALITY,
  FILTER,
  LAG,
  LINK,
  MOUNTS,
  PARTIAL,
  STORAGE,
  VERSION,
} from '@holdfast/api/checks';
import { counted } from '@holdfast/api/counted';
import type { PerformanceCheck, PerformanceReadiness } from '@holdfast/api/performance-readiness';
import { PERFORMANCE_CHECK_NAMES } from '@holdfast/api/performance-readiness';
import {
  type PerformancePeer,
  type PerformancePrimaryStatus,
  type PerformanceSecondaryEntry,
  type PerformanceSecondaryStatus,
  type PerformanceStatus,
  RETAINED_REMEDY,
  RETAINED_TEXT,
} from '@holdfast/api/performance-status';
import { worstOf } from '@holdfast/api/severity';
import type { DeviceState } from '../../../model/audit/broker.ts';
import { type Loss, lossText } from '../../performance/fencing/promotion.ts';
import { PERFORMANCE_TEXT } from '../../performance/texts.ts';
import { durationText, timeOrNull } from '../../skeleton/words.ts';
import { DAMAGE_REMEDY } from '../readiness/check.ts';

export type ReadinessFacts = {
  readonly status: PerformanceStatus;
  readonly clusterName: string;
  readonly build: string;
  /** Shared mounts whose data this cluster lacks. */
  readonly lackingMounts: number;
  readonly audit: readonly DeviceState[];
  readonly keyChecks: readonly PerformanceCheck[];
  readonly pluginChecks: readonly PerformanceCheck[];
  /** What a promotion may lose. Only a secondary has it. */
  readonly loss: Loss | undefined;
  readonly completeAt: number | undefined;
};

type Checks = readonly PerformanceCheck[];

const LAG_SECONDS_MAX = 5;
/** A batch token expires by the clock of the cluster that reads it. */
const SKEW_MS_MAX = 5000;
const UPDATE_PRIMARY = 'Run secondary/update-primary with an activation token of the current primary.';

export function performanceReadinessOf(facts: ReadinessFacts): PerformanceReadiness {
  const { status, clusterName, loss } = facts;
  const order = ({ name }: PerformanceCheck) => PERFORMANCE_CHECK_NAMES.indexOf(name);
  // The conditions, and their advice, are about DR replication.
  const checks = [...checksOf(facts), ...facts.keyChecks, ...facts.pluginChecks]
    .map(({ code: _, ...check }) => check)
    .toSorted((one, other) => order(one) - order(other));
  const failed = checks.find(({ state }) => state === 'stop');
  const isSecondary = status.mode === 'secondary' || status.mode === 'bootstrapping';
  const lost = loss === undefined ? null : lossText(loss);
  const name = clusterName || 'This cluster';
  const cutOff = status.mode === 'secondary' ? status.primaries.find(isDisconnected) : undefined;
  const promotable = `${name} can be promoted: ${failed === undefined ? `yes. ${lost}` : `no. ${failed.reason}`}`;
  const role = status.mode === 'primary' ? `${name} is the performance primary. ` : '';
  return {
    cluster_name: clusterName,
    state: worstOf(checks),
    can_take_over: isSecondary ? failed === undefined : null,
    summary: isSecondary ? promotable : `${role}${(failed ?? checks[0])?.reason}`,
    complete_until: timeOrNull(facts.completeAt),
    lag_unknown_since: cutOff?.last_heartbeat ?? null,
    loss: lost,
    checks,
  };
}

function checksOf(facts: ReadinessFacts): Checks {
  const { status } = facts;
  switch (status.mode) {
    case 'disabled':
      return [LINK.warn('Performance replication is not enabled.', 'Enable a primary or a secondary.')];
    case 'bootstrapping':
      return [
        PARTIAL.stop('The initial sync has not finished.', 'Wait for it; the status shows its progress.'),
      ];
    case 'primary':
      return [...primaryChecks(status, facts), ...hostChecks(status, facts)];
    case 'secondary':
      return [...secondaryChecks(status, facts), ...hostChecks(status, facts)];
  }
}

function secondaryChecks(status: PerformanceSecondaryStatus, facts: ReadinessFacts): Checks {
  const [primary] = status.primaries;
  const newer = status.newer_primary;
  const lacks = `A paths filter keeps ${counted(facts.lackingMounts, 'shared mount')} from this cluster.`;
  return [
    linkCheck(status),
    newer === null
      ? EPOCH.go(`Epoch ${status.epoch} is the latest known to this cluster.`)
      : EPOCH.stop(
          `${newer.cluster_name ?? 'Another cluster'} was promoted in epoch ${newer.epoch}, and its writes are missing here.`,
          status.state === 'merkle-diff' || status.state === 'merkle-sync'
            ? 'Wait for the Merkle sync.'
            : UPDATE_PRIMARY,
        ),
    facts.loss?.kind === 'nothing'
      ? LAG.go('This cluster has every write of its former primary.')
      : lagCheck('', status.lag_seconds),
    status.partial
      ? PARTIAL.stop('The shared data is being resynchronized.', 'Wait for it, or choose another secondary.')
      : PARTIAL.go('The shared data is a state that the primary had.'),
    facts.lackingMounts === 0
      ? FILTER.go('This cluster has every shared mount.')
      : FILTER.stop(
          lacks,
          'Promote an unfiltered secondary. If there is none, promote with "force": the filtered mounts stay unavailable.',
        ),
    ...(primary === undefined ? [] : peerChecks('', primary, status.state === 'stream-wals', facts)),
  ];
}

/** Checks the link to the primary. A lost link only warns, because that is exactly when a promotion is needed. */
function linkCheck({ primaries: [primary], problem }: PerformanceSecondaryStatus): PerformanceCheck {
  if (primary === undefined) return LINK.warn('This cluster follows no primary.', UPDATE_PRIMARY);
  const name = primary.cluster_name || 'the primary';
  if (problem === PERFORMANCE_TEXT.pausedByPrimary)
    return LINK.warn(`Connected to ${name}, but ${problem}.`, PERFORMANCE_TEXT.decideFilter);
  if (!isDisconnected(primary)) return LINK.go(`Connected to ${name}.`);
  const reason = `Not connected to ${name}, so shared writes are refused.${problem === null ? '' : ` Last error: ${problem}.`}`;
  return LINK.warn(
    reason,
    'Run the doctor on this cluster. If the primary is lost, promote its DR secondary or this cluster.',
  );
}

function primaryChecks(status: PerformancePrimaryStatus, facts: ReadinessFacts): Checks {
  const { secondaries, problem, last_promotion: promotion } = status;
  const connected = secondaries.filter((secondary) => !isDisconnected(secondary)).length;
  const count = `${connected} of ${secondaries.length} secondaries are connected.`;
  const remedy = 'Run the doctor on each secondary that is not connected, and revoke those that are lost.';
  const awaited = promotion !== null && !promotion.planned && !promotion.former_primary_rejoined;
  const lacks = `This primary lacks the data of ${counted(facts.lackingMounts, 'shared mount')}.`;
  const ofSecondary = (secondary: PerformanceSecondaryEntry) => {
    const { node_id: id, lag_seconds: lag, filtered_merkle_root: root, build } = secondary;
    return build === null ? [] : [lagCheck(id, lag), ...peerChecks(id, secondary, root !== null, facts)];
  };
  const link =
    secondaries.length === 0
      ? LINK.warn('No secondary is enrolled.', 'Generate an activation token, and enable a secondary.')
      : connected < secondaries.length
        ? LINK.warn(count, remedy)
        : LINK.go(count);
  return [
    problem === null
      ? link
      : LINK.stop('The cluster port is not served.', 'Free the port; the status has the error.'),
    awaited
      ? EPOCH.warn(
          'The former primary has not rejoined, so it may still accept writes, and its last ones are unknown.',
          'Run update-primary on it, then put-back here.',
        )
      : EPOCH.go(`Epoch ${status.epoch} is the latest known to this cluster.`),
    facts.lackingMounts === 0
      ? FILTER.go('This cluster has every shared mount.')
      : FILTER.warn(lacks, 'Promote an unfiltered cluster, or disable these mounts.'),
    ...secondaries.flatMap(ofSecondary),
  ];
}

function lagCheck(subject: string, seconds: number | null): PerformanceCheck {
  const remedy = 'Check the link, its bandwidth, and the disk of the secondary.';
  if (seconds === null) return LAG.of(subject).warn('The lag is unknown.', remedy);
  const reason = `The shared data is at most ${durationText(seconds * 1000)} old.`;
  return seconds <= LAG_SECONDS_MAX ? LAG.of(subject).go(reason) : LAG.of(subject).warn(reason, remedy);
}

/** Merkle roots, version and clock, as of the last contact. */
function peerChecks(
  subject: string,
  peer: PerformancePeer,
  matches: boolean,
  { build }: ReadinessFacts,
): Checks {
  const skewMs = Math.abs(Number(peer.clock_skew_ms));
  const skew = `The clocks of both clusters differ by ${durationText(skewMs)}.`;
  const versions = `The other cluster runs ${peer.build}, and this one ${build}.`;
  const compared =
    'Merkle roots are compared every second while the link is up, and differences are repaired.';
  return [
    matches && !isDisconnected(peer)
      ? EQUALITY.of(subject).go('The Merkle roots match under the filter.')
      : EQUALITY.of(subject).warn('The Merkle roots are not known to match.', compared),
    peer.build === build && VERSION.of(subject).go(`Both clusters run ${build}.`),
    peer.build !== build &&
      peer.build !== null &&
      VERSION.of(subject).warn(versions, 'Finish the upgrade: first the secondaries, then the primary.'),
    skewMs < SKEW_MS_MAX && CLOCK.of(subject).go(skew),
    skewMs >= SKEW_MS_MAX &&
      CLOCK.of(subject).warn(
        skew,
        'Synchronize both hosts by NTP: batch tokens and secret IDs expire by each clock.',
      ),
  ].filter((check) => check !== false);
}

function hostChecks(
  status: PerformancePrimaryStatus | PerformanceSecondaryStatus,
  { audit }: ReadinessFacts,
): Checks {
  const failure = audit.every(({ isFailing }) => isFailing) ? 'stop' : 'warn';
  const auditRemedy = 'A replicated audit device must be writable on every cluster: see the server log.';
  const conflicts = (status.conflicts ?? []).map(({ path, local_path }) =>
    MOUNTS.of(path).warn(
      `The local ${local_path} hides this shared one on this cluster.`,
      'Move or disable one of the two.',
    ),
  );
  return [
    ...audit.map(({ path, isFailing }) =>
      isFailing
        ? AUDIT.of(path)[failure]('The audit device fails on this cluster.', auditRemedy)
        : AUDIT.of(path).go('The audit device works.'),
    ),
    ...(status.undecided_filters ?? []).map((id) =>
      FILTER.of(id).warn(
        status.paused_secondaries?.includes(id)
          ? PERFORMANCE_TEXT.linkPaused(id)
          : PERFORMANCE_TEXT.filterUndecided(id),
        PERFORMANCE_TEXT.decideFilter,
      ),
    ),
    ...(audit.length === 0 ? [AUDIT.go('No audit device is enabled.')] : []),
    ...(conflicts.length === 0 ? [MOUNTS.go('No local mount hides a shared one.')] : conflicts),
    ...(status.retained ?? []).map(({ id, kind, path }) =>
      MOUNTS.of(path).warn(`This cluster retains ${RETAINED_TEXT[kind]} (${id}).`, RETAINED_REMEDY),
    ),
    status.corrupted_merkle_tree
      ? STORAGE[failure]('The stored data is damaged.', DAMAGE_REMEDY)
      : STORAGE.go('No Merkle check has found corruption.'),
  ];
}

function isDisconnected({ connection_status }: PerformancePeer): boolean {
  return connection_status === 'disconnected';
}
