/**
 * Plans what a DR workflow (failover, switchover, failback or follow) would do on this cluster now, or why it would refuse. The
 * dry run and the real run call the same function.
 */

import type { CheckName, ObservedCluster, Plan, Readiness, Workflow } from '@holdfast/api/failover';
import { clusterWithAddress, splitBrainText, writersIn } from '@holdfast/api/who-serves';
import { sealedRefusal } from '../../../base/refusal.ts';
import type { DrContext } from '../../dr/context.ts';
import { lossText, promotionOutlook } from '../../dr/facts/outlook.ts';
import { SILENT_MS_MAX, servingClusterOf } from '../../dr/facts/serving.ts';
import { canCarryOver, currentConflict } from '../../dr/keys/lost-rekey.ts';
import { lostRekeyText } from '../../dr/keys/texts.ts';
import type { Peer } from '../../dr/rows.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import type { FailoverView } from '../../dr/witness/view.ts';
import { failoverWarning } from '../../performance/dr-commands.ts';
import { loadRole } from '../../performance/rows.ts';
import { durationText } from '../../skeleton/words.ts';
import { clusterView, otherPrimaryOf, peerOf } from '../facts/peers.ts';
import { type DrSnapshot, drSnapshotOf, isFencedCopy } from '../facts/snapshot.ts';
import { clusterNameOf, nameAndAddressOf } from '../facts/words.ts';
import { failuresIn } from '../readiness/check.ts';
import { resumableRun, type WorkflowRun } from './journal.ts';
import type { WorkflowParts } from './parts.ts';
import { stepViews } from './report-text.ts';
import { isFollowingPrimary, isMidSwitchover, STEPS_OF } from './steps.ts';

type Situation = DrSnapshot & {
  readonly workflow: Workflow;
  readonly readiness: Readiness;
  readonly primary: Peer | undefined;
  readonly peers: readonly Peer[];
  /** The name of this cluster. */
  readonly here: string;
  /** The name of `primary`. */
  readonly there: string;
  /** This cluster follows the primary, or the primary has begun a switchover to it. */
  readonly linked: boolean;
  /**
   * The other clusters that report that they accept writes. They are queried only for a failover, a warm standby, and a primary
   * that is to follow.
   */
  readonly writers: readonly ObservedCluster[];
};

/** The checks that pass once this cluster has caught up. A switchover or failback waits for that, so it ignores them. */
const DATA_CHECKS: readonly CheckName[] = ['epoch', 'lag'];

export const NO_WITNESS =
  'This cluster cannot use the witness, where the primary may still renew its write lease. Make sure that the primary is stopped, and set "without_witness" (-without-witness).';

/** The note for the plan. It is neutral, because planning does not know whether `without_witness` was set. */
const WITHOUT_WITNESS =
  'This cluster cannot use the witness, so the primary must be stopped first. A failover with "without_witness" (-without-witness) suspends the write lease: repair the witness afterwards.';

const ENROLL_AGAIN =
  'If it has left one, revoke it on the primary. Then enable it as a DR secondary with a new activation token, which replaces its data.';

const INTENTS: { readonly [workflow in Workflow]: (self: string, other: string) => string } = {
  failover: (self, other) => `${self} takes over from ${other}.`,
  switchover: (self, other) => `${self} takes over from ${other}, which then follows it.`,
  failback: (self, other) => `${self} catches up with ${other} and takes over again.`,
  follow: (self, other) => `${self} becomes a DR secondary of ${other}.`,
};

export async function planOf(
  parts: WorkflowParts,
  workflow: Workflow,
  runs: readonly WorkflowRun[],
): Promise<Plan> {
  const { dr } = parts;
  const asksPeers =
    dr.state.role() === 'warm-standby' ||
    (workflow === 'failover' && dr.state.row().mode === 'secondary') ||
    (workflow === 'follow' && dr.state.role() === 'primary');
  const writers = asksPeers ? writersIn((await parts.locator.locate()).clusters) : [];
  const readiness = await parts.readiness.current();
  const midSwitchover = dr.deps.identity() !== undefined && (await isMidSwitchover(dr, workflow));
  if (dr.deps.identity() === undefined) throw sealedRefusal();
  const snapshot = drSnapshotOf(dr);
  const [self, primary] = [peerOf(snapshot.self), otherPrimaryOf(snapshot)];
  const [selfName, primaryName] = [clusterNameOf(self), clusterNameOf(primary)];
  const linked = midSwitchover || isFollowingPrimary(dr);
  const peers = parts.peers.known();
  const situation = {
    ...snapshot,
    workflow,
    readiness,
    primary,
    peers,
    here: selfName,
    there: primaryName,
    linked,
    writers,
  };
  const resumable = resumableRun(snapshot.ledger, runs);
  const resumed = resumable?.workflow === workflow ? resumable : undefined;
  const rejoins = STEPS_OF[workflow].includes('join') && !linked;
  const plan = {
    verb: workflow,
    cluster: clusterView(self),
    other: primary === undefined ? null : clusterView(primary),
    resumes: resumed?.id ?? null,
    verdict: readiness,
  };
  const idle = { ...plan, loss: '', needs: [], steps: [] };
  if (isDone(situation, runs[0])) {
    const summary =
      workflow === 'follow' ? `${selfName} follows ${primaryName} already.` : alreadyPrimary(situation);
    return { ...idle, possible: 'done', summary, obstacles: [] };
  }
  const refusal = refusalOf(situation);
  if (refusal !== undefined) return { ...idle, possible: 'no', summary: refusal, obstacles: [refusal] };
  const obstacles = midSwitchover ? [] : obstaclesOf(situation);
  const lacksWitness = needsOverride(situation, dr.witness.view());
  const waitMs = Math.max(dr.grantor.remainingMs(), dr.witness.promotionWaitMs());
  const ofSource = snapshot.view.source && true;
  const done = { ...(linked && { enroll: 0, join: 0 }), ...resumed?.done };
  return {
    ...plan,
    possible: obstacles.length === 0 ? 'yes' : 'force',
    summary: ofSource
      ? `${INTENTS.failover(selfName, primaryName)} ${SOURCE_TEXT.limits}`
      : INTENTS[workflow](selfName, primaryName) +
        (rejoins ? noLinkText(situation) : '') +
        leaseWaitText(situation, waitMs) +
        (lacksWitness ? ` ${WITHOUT_WITNESS}` : ''),
    obstacles,
    serving_obstacles: midSwitchover ? [] : servingObstacles(situation),
    loss:
      lossOf(situation, rejoins) +
      (rejoins ? await lostRekeyWarning(dr) : await filterWarning(dr, situation)),
    needs: [
      'dr_operation_token',
      ...(rejoins ? ['primary_token' as const] : []),
      ...(lacksWitness ? ['without_witness' as const] : []),
    ],
    steps: stepViews({ workflow, ofSource, self, other: primary, done }, 'pending'),
  };
}

/** Whether the last run was this workflow, and its result still holds. */
function isDone(
  { workflow, linked, primary, role, ledger }: Situation,
  last: WorkflowRun | undefined,
): boolean {
  if (last?.workflow !== workflow || last.finished === undefined || last.byPromote) return false;
  if (workflow === 'follow') return linked && last.other?.clusterId === primary?.clusterId;
  return role === 'primary' && last.promotion?.epoch.id === ledger.head().epoch.id;
}

function alreadyPrimary({ workflow, here: selfName, peers, writers, ledger }: Situation): string {
  const already = `${selfName} is already the primary.`;
  const others = peers.map(nameAndAddressOf).join(' or ');
  if (workflow !== 'follow')
    return `${already} Run ${workflow} on the cluster that should take over${others && `: ${others}`}.`;
  const stop = `stop ${selfName} with "operator dr demote", which keeps its writes, and run follow again.`;
  const newer = writers.find(({ epoch }) => (epoch ?? 0) > ledger.head().epoch.counter);
  if (newer)
    return `Split brain: ${clusterWithAddress(newer)} was promoted after ${selfName}, and both accept writes. First ${stop}`;
  return `${already} Run follow on the cluster that should follow it. If another cluster was promoted in its place (split brain), ${stop}`;
}

/** The refusals that `force` does not override. */
function refusalOf(situation: Situation): string | undefined {
  const { role, workflow, here: selfName, there: primaryName, linked } = situation;
  if (role === 'disabled')
    return `${selfName} belongs to no replication set.${STEPS_OF[workflow].includes('join') ? ` ${ENROLL_AGAIN}` : ''}`;
  if (role === 'bootstrapping') return `${selfName} has not finished its initial sync.`;
  if (role === 'primary') return alreadyPrimary(situation);
  if (role === 'warm-standby') return refusalOfWarmStandby(situation);
  if (STEPS_OF[workflow].includes('join')) return undefined;
  if (isFencedCopy(situation))
    return `${selfName} is a restored copy, and cannot take over from ${primaryName}.`;
  if (role === 'fenced' || (role === 'replaced' && workflow === 'switchover')) {
    const lost = role === 'fenced' ? 'demote this cluster and force a failover' : 'force a failover';
    return `${selfName} does not follow ${primaryName}, which is the primary now. Run "follow" and then "switchover" to take over without data loss. If ${primaryName} is lost, ${lost}.`;
  }
  if (workflow === 'failover' || linked) return undefined;
  return `A switchover needs a link to ${primaryName}, and ${selfName} has none. If that cluster is lost or demoted, run "failover".`;
}

function refusalOfWarmStandby({
  workflow,
  here: selfName,
  there: primaryName,
  writers,
  view,
}: Situation): string | undefined {
  if (STEPS_OF[workflow].includes('join'))
    return `${selfName} is the warm standby of ${primaryName}, and can follow no other cluster. ${SOURCE_TEXT.limits}`;
  if (workflow === 'failover' || writers.length > 0 || (view.source?.cutOver?.snapshots ?? 0) > 0)
    return undefined;
  return `A switchover takes a last snapshot of ${primaryName}, which does not serve. If that cluster is lost, run "failover".`;
}

/** The refusals that `force` overrides. */
function obstaclesOf({
  workflow,
  readiness,
  linked,
  primary,
  there: primaryName,
  writers,
  role,
}: Situation): readonly string[] {
  const { checks } = readiness;
  if (workflow === 'follow') return [];
  if (workflow !== 'failover') return failuresIn(checks.filter(({ name }) => !DATA_CHECKS.includes(name)));
  if (role === 'warm-standby')
    return [
      ...writers.map(({ api_address }) => `serving: ${SOURCE_TEXT.serves(api_address)}.`),
      ...failuresIn(checks),
    ];
  const alive = `link: ${primaryName} is alive and connected: it sent a heartbeat within the last ${durationText(SILENT_MS_MAX)}. Run "switchover", which loses nothing.`;
  const unlinked = writers.filter(({ cluster_id }) => !linked || cluster_id !== primary?.clusterId);
  return [...(linked ? [alive] : []), ...unlinked.map(splitBrainText), ...failuresIn(checks)];
}

/** Returns the IDs of the clusters that block a failover because they still accept writes. */
function servingObstacles({ workflow, linked, primary, writers }: Situation): readonly string[] {
  if (workflow !== 'failover') return [];
  return [...writers.map(({ cluster_id }) => cluster_id), ...(linked && primary ? [primary.clusterId] : [])];
}

/**
 * Whether a failover needs `without_witness`, because the latest call to the witness failed. It is not needed for a demoted
 * primary, which no longer renews its write lease there.
 */
function needsOverride({ workflow, view }: Situation, { settings, witness }: FailoverView): boolean {
  if (workflow !== 'failover' || settings.mode !== 'on' || view.contact?.sealed) return false;
  return witness?.state !== 'ok' && witness?.state !== 'unknown';
}

/** Why a token of the primary is needed. A secondary may merely be cut off from its primary, and then no token helps. */
function noLinkText({ workflow, role, here: selfName, there: primaryName }: Situation): string {
  const cause = ` ${selfName} has no link to ${primaryName}, so it must first enroll with the current primary.`;
  if (role !== 'secondary' && role !== 'syncing') return cause;
  const lost = workflow === 'failback' ? ' If the primary is lost or demoted, run "failover".' : '';
  return `${cause} If the link should be up, run "doctor".${lost}`;
}

function leaseWaitText({ workflow, view, there: primaryName }: Situation, remainingMs: number): string {
  if (workflow !== 'failover' || view.contact?.sealed || remainingMs === 0) return '';
  return ` First it waits ${durationText(remainingMs)}, until the write lease of ${primaryName} has expired.`;
}

/**
 * Warns that the last rejoin stopped because the primary never received this cluster's last rekey. Only the primary knows whether
 * that is still so, so the plan does not refuse.
 */
async function lostRekeyWarning(dr: DrContext): Promise<string> {
  const conflict = await currentConflict(dr);
  if (conflict?.state !== 'open') return '';
  const { reason, remedy } = lostRekeyText(conflict, canCarryOver(conflict));
  return ` The last attempt stopped at a lost rekey, and so will this one. ${reason} ${remedy}`;
}

async function filterWarning({ deps }: DrContext, { workflow, view }: Situation): Promise<string> {
  const { ledger } = deps.barrier;
  const isUnreadable = ledger.repairing() || ledger.integrity.isDamaged;
  if (workflow !== 'failover' || view.contact?.sealed || isUnreadable) return '';
  const { mode } = await deps.barrier.read(loadRole);
  return mode === 'disabled' ? '' : ` ${failoverWarning(mode)}`;
}

function lossOf(situation: Situation, rejoins: boolean): string {
  if (rejoins) return `Writes that only ${situation.here} has are kept as a stranded set.`;
  if (situation.role === 'warm-standby' && situation.workflow === 'switchover')
    return 'Writes after the last snapshot are lost, so stop the clients first. The report tells whether there were any.';
  if (situation.workflow !== 'failover') return 'Nothing is lost.';
  const dropped =
    situation.view.source?.unapplied === undefined
      ? ''
      : ' A newer snapshot is downloaded, and is lost unless it is applied first.';
  return (
    lossText(promotionOutlook({ ...situation, serving: servingClusterOf(situation) }), situation.there) +
    dropped
  );
}
