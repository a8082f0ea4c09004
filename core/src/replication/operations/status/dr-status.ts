/**
 * Builds the `data` of the dr/status response: Vault's fields with exactly its JSON types, then Holdfast's additions. These give
 * the lag in WAL entries and seconds, what a failover would lose, and which commands are allowed. This file does no I/O.
 */

import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type {
  DrStatus,
  EpochStatus,
  FencedStatus,
  InitialCopyStatus,
  LinkStatus,
  PrimaryStatus,
  PromotionOutlook,
  PromotionStatus,
  ReindexStatus,
  SafetyStatus,
  SecondaryLink,
  SecondaryStatus,
  ServingStatus,
  SyncStatus,
} from '@holdfast/api/dr-status';
import { UNVERIFIED } from '@holdfast/api/dr-status';
import type { Readiness } from '@holdfast/api/failover';
import { rfc3339 } from '../../../base/time.ts';
import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { refusalDetailFor } from '../../dr/facts/detail.ts';
import type { LastCheck } from '../../dr/facts/last-check.ts';
import {
  announcedHead,
  lagRecords,
  lagUnknownSince,
  missingRecords,
  type Outlook,
  outlookSummary,
  promotionOutlook,
  unappliedRecords,
} from '../../dr/facts/outlook.ts';
import {
  clusterLabel,
  type ServingCluster,
  SILENT_MS_MAX,
  servingClusterOf,
  silentMs,
} from '../../dr/facts/serving.ts';
import { fencedText } from '../../dr/fencing/fence.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import { PROTOCOL_VERSION } from '../../dr/protocol/frames.ts';
import {
  type FencedState,
  fenceIn,
  knownLost,
  type Link,
  type Peer,
  type PrimaryRow,
  type Promotion,
} from '../../dr/rows.ts';
import type { VerifyProgress } from '../../dr/secondary/unverified-copy.ts';
import type { SecondaryView } from '../../dr/secondary/view.ts';
import { TEXT } from '../../dr/texts.ts';
import { shownAddress } from '../../link/enroll/address.ts';
import { primaryAddresses } from '../../link/primary-link.ts';
import { versionOf } from '../../link/program.ts';
import { timeOrNull } from '../../skeleton/words.ts';
import { rateOf } from '../../sync/progress.ts';
import { shownRoot } from '../../sync/shown-root.ts';
import { reportedModeStatus } from '../facts/durability-mode.ts';
import { isCountPending, strandedKept } from '../facts/former-primary.ts';
import { canaryAgeMs, lagSeconds, shownSeconds } from '../facts/lag.ts';
import { lostWritesOf } from '../facts/lost-writes.ts';
import { clusterView } from '../facts/peers.ts';
import { protectionOf, protectionView } from '../facts/protection.ts';
import { type DrSnapshot, isFencedCopy } from '../facts/snapshot.ts';
import { sourcePromotion, sourceStatus } from '../facts/source.ts';
import { treeStatus } from '../facts/tree-status.ts';
import { auditFailure, hostChecks, type ProbeResults } from '../readiness/host-checks.ts';
import { commandViews } from './commands.ts';

export type StatusFacts = DrSnapshot & {
  readonly knownSecondaries: readonly string[];
  readonly promotion: Promotion | undefined;
  readonly lastCheck: LastCheck | undefined;
  readonly autoFailover?: AutoFailoverStatus | undefined;
  readonly readiness: Readiness;
  readonly probe: ProbeResults | undefined;
  readonly safety: SafetyStatus;
  readonly promotionWaitMs: number | undefined;
  readonly reindex: ReindexStatus;
  readonly peers: readonly Peer[];
  readonly software: string;
};

export function drStatus(facts: StatusFacts): DrStatus {
  switch (facts.row.mode) {
    case 'disabled':
      return { mode: 'disabled' };
    case 'primary':
      return primaryStatus(facts, facts.row);
    case 'secondary':
      return secondaryStatus(facts, facts.row.setId, facts.row.link);
    case 'bootstrapping':
      return { ...secondaryStatus(facts, facts.row.setId, facts.row.link), mode: 'bootstrapping' };
  }
}

function shownOrEmpty(address: string | undefined): string {
  return address === undefined ? '' : shownAddress(address);
}

function epochView(epoch: Epoch | undefined): EpochStatus | null {
  if (epoch === undefined) return null;
  const { counter, id, clusterId, fromIndex, time } = epoch;
  return { counter, id, cluster_id: clusterId, from_index: fromIndex, time: rfc3339(time) };
}

/** The fields that Vault reports on both a primary and a secondary. */
function vaultFields(facts: StatusFacts) {
  return { merkle_root: shownRoot(facts.ledger.head().root), ...treeStatus(facts) };
}

/** Holdfast's additional fields, on both a primary and a secondary. */
function ownFields(facts: StatusFacts) {
  return {
    cluster_name: facts.self.clusterName ?? '',
    version: versionOf(facts.software),
    build: facts.software,
    peers: facts.peers.map(clusterView),
    serving: facts.isExported ? null : servingView(servingClusterOf(facts)),
    epoch: epochView(facts.ledger.epochs().at(-1)),
    role: facts.role === 'warm-standby' ? 'secondary' : facts.role,
    last_promotion: promotionView(facts.promotion),
    stranded_sets: facts.stranded.sets,
    ...(facts.unverified && { initial_copy: initialCopyView(facts.unverified) }),
    commands: commandViews(
      facts.role,
      (command) => refusalDetailFor(facts, command),
      fencedText(fenceIn(facts.row)),
      facts.view.source?.serves ? servingClusterOf(facts)?.apiAddress : undefined,
      facts.view.source?.applied?.unenforced,
    ),
    verdict: facts.readiness,
    ...(facts.autoFailover && { auto_failover: facts.autoFailover }),
  };
}

function initialCopyView({ checked, total }: VerifyProgress): InitialCopyStatus {
  return { state: UNVERIFIED, verified_keys: checked, total_keys: total };
}

function promotionView(promotion: Promotion | undefined): PromotionStatus | null {
  if (promotion === undefined) return null;
  return {
    time: rfc3339(promotion.time),
    epoch: promotion.epoch.counter,
    last_index: promotion.lastIndex,
    last_hash: promotion.lastHash,
    merkle_root: shownRoot(promotion.root),
    planned: promotion.planned,
    forced: promotion.forced,
    seconds_since_contact:
      promotion.contactAgeMs === undefined ? null : Math.round(promotion.contactAgeMs / 1000),
    primary_announced_index: promotion.announcedIndex ?? null,
    known_lost_records: knownLost(promotion) ?? null,
    stranded_records: promotion.strandedRecords ?? null,
    stranded_records_kept: strandedKept(promotion) ?? null,
    ...(promotion.durability && { durability_mode: reportedModeStatus(promotion.durability) }),
    ...(promotion.source && { source: sourcePromotion(promotion.source) }),
  };
}

const FENCE_REASONS: { readonly [reason in FencedState['reason']]: string } = {
  epoch: 'another cluster of this replication set was promoted',
  log: 'a secondary holds WAL entries of this epoch that this cluster does not have',
  restored:
    'this cluster was restored from a snapshot, and the primary that the snapshot was taken from still runs',
};

function fenceView(fence: FencedState | undefined, copy: boolean): FencedStatus | null {
  if (fence === undefined) return null;
  return {
    time: rfc3339(fence.time),
    reason: FENCE_REASONS[fence.reason],
    copy,
    epoch: epochView(fence.epoch),
    reported_by: fence.from,
  };
}

function primaryStatus(facts: StatusFacts, row: PrimaryRow): PrimaryStatus {
  const head = facts.ledger.head();
  const sessions = facts.sessions.filter(({ id }) => facts.knownSecondaries.includes(id));
  return {
    mode: 'primary',
    state: row.fence === undefined ? 'running' : 'idle',
    cluster_id: row.setId,
    primary_cluster_addr: row.primaryClusterAddr,
    protocol_version: PROTOCOL_VERSION,
    known_secondaries: facts.knownSecondaries,
    secondaries: sessions.map((session) => secondaryLink(facts, session)),
    last_wal: head.index,
    last_dr_wal: head.index,
    ...vaultFields(facts),
    fenced: fenceView(row.fence, isFencedCopy(facts)),
    protection: protectionView(protectionOf(facts, facts.knownSecondaries), row.fence !== undefined),
    lost_writes: lostWritesOf({ ...facts, sessions }, facts.promotion),
    ...facts.safety,
    ...ownFields(facts),
  };
}

function secondaryLink(facts: StatusFacts, session: SessionView): SecondaryLink {
  const head = facts.ledger.head();
  const silentMs = facts.monotonic - session.lastHeardMonotonic;
  return {
    node_id: session.id,
    api_address: session.apiAddress,
    cluster_address: shownOrEmpty(session.clusterAddresses[0]),
    connection_status: session.connected ? 'connected' : 'disconnected',
    last_heartbeat: timeOrNull(session.lastHeartbeat),
    clock_skew_ms: String(session.clockSkewMs),
    last_heartbeat_duration_ms: String(Math.round(session.roundTripMs)),
    replication_primary_canary_age_ms: String(session.canaryAgeMs),
    state: session.phase,
    durable_index: session.durable ?? null,
    applied_index: session.applied ?? null,
    lag_records: session.applied === undefined ? null : Math.max(0, head.index - session.applied),
    lag_unknown_since: session.connected && silentMs <= SILENT_MS_MAX ? null : rfc3339(facts.now - silentMs),
    silent_seconds: Math.floor(silentMs / 1000),
    stranded_records: session.lastHeartbeat === undefined ? null : session.strandedRecords,
    ...(isCountPending(session, facts.promotion, facts.row) && { stranded_records_pending: true }),
    merkle_root: session.held === undefined ? null : shownRoot(session.held.root),
    merkle_root_index: session.held?.index ?? null,
    version: versionOf(session.software),
    build: session.software,
    cluster_name: session.clusterName ?? '',
    equality_proved: timeOrNull(session.provedEqual),
    ...(session.unverified && { initial_copy: { state: UNVERIFIED } }),
  };
}

function secondaryStatus(facts: StatusFacts, setId: string, link: Link | undefined): SecondaryStatus {
  const { view, ledger } = facts;
  const head = ledger.head();
  const announced = announcedHead(view);
  return {
    mode: 'secondary',
    state: stateOf(view),
    connection_state: view.connection,
    cluster_id: setId,
    ...(link !== undefined && { secondary_id: link.secondaryId }),
    known_primary_cluster_addrs: link === undefined ? [] : primaryAddresses(link).map(shownAddress),
    primary_cluster_addr: shownOrEmpty(link?.primaryAddress),
    primaries: link === undefined && view.source === undefined ? [] : [primaryLink(facts, link)],
    last_remote_wal: lastRemoteWal(facts),
    last_wal: head.index,
    last_durable_wal: durableIndex(ledger),
    unapplied_records: unappliedRecords(facts),
    ...(view.streamStarted !== undefined && { last_start: rfc3339(view.streamStarted) }),
    ...vaultFields(facts),
    ...progressOf(facts),
    ...ownFields(facts),
    primary_build: view.contact?.software ?? null,
    primary_announced_index: announced?.index ?? null,
    primary_merkle_root: announced === undefined ? null : shownRoot(announced.root),
    primary_sealed: view.contact?.sealed ?? false,
    ...(view.contact?.durability && { durability_mode: reportedModeStatus(view.contact.durability) }),
    link_refusal: view.refused ?? null,
    lag_records: lagRecords(facts) ?? null,
    lag_unknown_since: timeOrNull(lagUnknownSince(facts)),
    lag_records_at_last_contact: missingRecords(facts) ?? null,
    lag_seconds: lagSeconds(facts),
    last_contact: timeOrNull(view.contact?.time),
    seconds_since_contact: shownSeconds(silentMs(facts)),
    contact_address: shownOrEmpty(view.contact?.address),
    if_promoted: outlookView(
      promotionOutlook({ ...facts, serving: servingClusterOf(facts), blocked: blockedBy(facts.probe) }),
    ),
    checks: hostChecks(facts, facts.probe) ?? [],
    synchronizations: view.syncs,
    bytes_received: view.bytesReceived,
    ...(view.error !== undefined && { last_error: view.error }),
    ...(facts.promotionWaitMs !== undefined && { promotion_wait_ms: facts.promotionWaitMs }),
    ...(view.source && { source: sourceStatus(view.source) }),
  };
}

/** The last streamed WAL entry that is applied. After a restart a secondary reports what it received earlier, even if its primary is down. */
function lastRemoteWal({ view, ledger, role }: StatusFacts): number {
  const followed = view.contact?.complete !== undefined && role !== 'syncing';
  const { index } = ledger.head();
  return Math.min(view.lastRemoteWal, index) || (followed ? index : 0);
}

/** Why every request would fail after a promotion, according to the last probe. */
function blockedBy(probe: ProbeResults | undefined): string | undefined {
  const failure = probe && auditFailure(probe.audit);
  return failure === undefined ? undefined : TEXT.noAuditDevice(failure);
}

function stateOf(view: SecondaryView): string {
  if (view.progress === undefined) return view.state;
  return view.progress.phase === 'sync' ? 'merkle-sync' : 'merkle-diff';
}

function primaryLink(facts: StatusFacts, link: Link | undefined): LinkStatus {
  const { view } = facts;
  return {
    api_address: link?.primaryApiAddress ?? servingClusterOf(facts)?.apiAddress ?? '',
    // The node's own address comes after that of a load balancer.
    cluster_address: shownOrEmpty(link && primaryAddresses(link).at(-1)),
    connection_status: view.connection === 'ready' ? 'connected' : 'disconnected',
    last_heartbeat: timeOrNull(view.contact?.time),
    clock_skew_ms: String(view.clockSkewMs),
    last_heartbeat_duration_ms: String(Math.round(view.roundTripMs)),
    replication_primary_canary_age_ms: String(canaryAgeMs(facts)),
  };
}

function progressOf(facts: StatusFacts): SyncStatus {
  const { progress } = facts.view;
  if (progress === undefined) return {};
  const rate = rateOf(progress, facts.monotonic);
  return {
    // Vault shows this field only while keys are being fetched.
    ...(progress.phase === 'sync' && {
      merkle_sync_progress: { sync_progress: progress.done, sync_total_keys: progress.total },
    }),
    sync_round: progress.round,
    sync_bytes: progress.bytes,
    ...(progress.totalBytes !== undefined && { sync_total_bytes: progress.totalBytes }),
    sync_keys_per_second: rate === undefined ? null : Math.round(rate.rate),
    sync_seconds_left: rate === undefined ? null : rate.secondsLeft,
  };
}

function servingView(serving: ServingCluster | undefined): ServingStatus | null {
  if (serving === undefined) return null;
  return {
    this_cluster: serving.thisCluster,
    cluster_name: serving.clusterName ?? '',
    cluster_id: serving.clusterId,
    api_address: serving.apiAddress,
    cluster_address: shownOrEmpty(serving.clusterAddresses[0]),
    epoch: serving.epoch ?? null,
    since: timeOrNull(serving.since),
    last_heard: timeOrNull(serving.heard),
    seconds_since_heard: shownSeconds(serving.silentMs),
    silent: serving.silent ?? false,
  };
}

function outlookView(outlook: Outlook): PromotionOutlook {
  return {
    possible: outlook.possible,
    reason: outlook.reason ?? null,
    stops: outlook.stops === undefined ? null : clusterLabel(outlook.stops),
    missing_records: outlook.unknownSince === undefined ? (outlook.missingRecords ?? null) : null,
    missing_records_at_least: outlook.missingRecords ?? null,
    missing_seconds: shownSeconds(outlook.missingMs),
    loses_nothing: outlook.losesNothing,
    summary: outlookSummary(outlook),
  };
}
