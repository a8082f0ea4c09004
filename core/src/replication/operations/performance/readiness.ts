/** The readiness of a performance secondary or primary, from its status. Pure. */

import {
  AUDIT,
  EPOCH,
  EQUALITY,
  FILTER,
  LAG,
  LINK,
  MOUNTS,
  PARTIAL,
  passed,
  STORAGE,
  VERSION,
} from '@holdfast/api/checks';
import type { PerformanceCheck, PerformanceReadiness } from '@holdfast/api/performance-readiness';
import { PERFORMANCE_CHECK_NAMES } from '@holdfast/api/performance-readiness';
import type {
  PerformancePeer,
  PerformancePrimaryStatus,
  PerformanceSecondaryEntry,
  PerformanceSecondaryStatus,
  PerformanceStatus,
} from '@holdfast/api/performance-status';
import { worstOf } from '@holdfast/api/severity';
import type { DeviceState } from '../../../model/audit/broker.ts';
import { type Loss, lossText } from '../../performance/fencing/promotion.ts';
import { PERFORMANCE_TEXT } from '../../performance/texts.ts';
import { timeOrNull } from '../../skeleton/words.ts';
import { finding } from '../findings/table.ts';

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
      return [finding('performance-disabled')];
    case 'bootstrapping':
      return [finding('performance-initial-sync')];
    case 'primary':
      return [...primaryChecks(status, facts), ...hostChecks(status, facts)];
    case 'secondary':
      return [...secondaryChecks(status, facts), ...hostChecks(status, facts)];
  }
}

function secondaryChecks(status: PerformanceSecondaryStatus, facts: ReadinessFacts): Checks {
  const [primary] = status.primaries;
  const newer = status.newer_primary;
  const isSyncing = status.state === 'merkle-diff' || status.state === 'merkle-sync';
  return [
    linkCheck(status),
    newer === null
      ? EPOCH.go(`Epoch ${status.epoch} is the latest known to this cluster.`)
      : finding('performance-replaced', { name: newer.cluster_name, epoch: newer.epoch, isSyncing }),
    facts.loss?.kind === 'nothing'
      ? LAG.go('This cluster has every write of its former primary.')
      : lagCheck('', status.lag_seconds),
    status.partial
      ? finding('performance-resync')
      : PARTIAL.go('The shared data is a state that the primary had.'),
    facts.lackingMounts === 0
      ? FILTER.go('This cluster has every shared mount.')
      : finding('mounts-filtered', { count: facts.lackingMounts }),
    ...(primary === undefined ? [] : peerChecks('', primary, status.state === 'stream-wals', facts)),
  ];
}

/** Checks the link to the primary. A lost link only warns, because that is exactly when a promotion is needed. */
function linkCheck({ primaries: [primary], problem }: PerformanceSecondaryStatus): PerformanceCheck {
  if (primary === undefined) return finding('performance-no-primary');
  const name = primary.cluster_name || 'the primary';
  if (problem === PERFORMANCE_TEXT.pausedByPrimary) return finding('performance-paused', { primary: name });
  if (!isDisconnected(primary)) return LINK.go(`Connected to ${name}.`);
  return finding('performance-link-lost', { primary: name, error: problem });
}

function primaryChecks(status: PerformancePrimaryStatus, facts: ReadinessFacts): Checks {
  const { secondaries, problem, last_promotion: promotion } = status;
  const connected = secondaries.filter((secondary) => !isDisconnected(secondary)).length;
  const awaited = promotion !== null && !promotion.planned && !promotion.former_primary_rejoined;
  const ofSecondary = (secondary: PerformanceSecondaryEntry) => {
    const { node_id: id, lag_seconds: lag, filtered_merkle_root: root, build } = secondary;
    return build === null ? [] : [lagCheck(id, lag), ...peerChecks(id, secondary, root !== null, facts)];
  };
  const known = secondaries.length;
  const away = finding('performance-secondaries-away', { connected, known });
  const link = known === 0 ? finding('performance-no-secondary') : connected < known ? away : passed(away);
  return [
    problem === null ? link : finding('performance-port-closed'),
    awaited
      ? finding('performance-former-primary-away')
      : EPOCH.go(`Epoch ${status.epoch} is the latest known to this cluster.`),
    facts.lackingMounts === 0
      ? FILTER.go('This cluster has every shared mount.')
      : finding('mounts-lacking', { count: facts.lackingMounts }),
    ...secondaries.flatMap(ofSecondary),
  ];
}

function lagCheck(subject: string, seconds: number | null): PerformanceCheck {
  const behind = finding('performance-behind', { subject, seconds });
  return seconds !== null && seconds <= LAG_SECONDS_MAX ? passed(behind) : behind;
}

/** Merkle roots, version and clock, as of the last contact. */
function peerChecks(
  subject: string,
  peer: PerformancePeer,
  matches: boolean,
  { build }: ReadinessFacts,
): Checks {
  const skewMs = Math.abs(Number(peer.clock_skew_ms));
  const skewed = finding('performance-clock-skewed', { subject, skewMs });
  return [
    matches && !isDisconnected(peer)
      ? EQUALITY.of(subject).go('The Merkle roots match under the filter.')
      : finding('performance-not-compared', { subject }),
    peer.build === build && VERSION.of(subject).go(`Both clusters run ${build}.`),
    peer.build !== build &&
      peer.build !== null &&
      finding('performance-versions-differ', { subject, mine: build, theirs: peer.build }),
    skewMs < SKEW_MS_MAX && passed(skewed),
    skewMs >= SKEW_MS_MAX && skewed,
  ].filter((check) => check !== false);
}

function hostChecks(
  status: PerformancePrimaryStatus | PerformanceSecondaryStatus,
  { audit }: ReadinessFacts,
): Checks {
  const allFail = audit.every(({ isFailing }) => isFailing);
  const conflicts = (status.conflicts ?? []).map((conflict) => finding('mount-hidden', conflict));
  return [
    ...audit.map(({ path, isFailing }) =>
      isFailing
        ? finding(allFail ? 'performance-every-audit-fails' : 'performance-audit-fails', { path })
        : AUDIT.of(path).go('The audit device works.'),
    ),
    ...(status.undecided_filters ?? []).map((id) =>
      finding('filter-undecided', {
        subject: id,
        isPaused: status.paused_secondaries?.includes(id) === true,
      }),
    ),
    ...(audit.length === 0 ? [AUDIT.go('No audit device is enabled.')] : []),
    ...(conflicts.length === 0 ? [MOUNTS.go('No local mount hides a shared one.')] : conflicts),
    ...(status.retained ?? []).map((item) => finding('data-retained', item)),
    status.corrupted_merkle_tree ? finding('damaged') : STORAGE.go('No Merkle check has found corruption.'),
  ];
}

function isDisconnected({ connection_status }: PerformancePeer): boolean {
  return connection_status === 'disconnected';
}
