/**
 * Reads the journal of DR workflow runs (failover, switchover, failback and follow), and compares each run with the current state
 * of the cluster. `report-text.ts` renders the result.
 */

import type { Report } from '@holdfast/api/failover';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { lagUnknownSince } from '../../dr/facts/outlook.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import type { Peer } from '../../dr/rows.ts';
import { SAFETY_TEXT } from '../../dr/safety/texts.ts';
import { WITNESS_TEXT } from '../../dr/witness/texts.ts';
import { undecidedFilters } from '../../performance/filters/lost-filters.ts';
import { loadRole } from '../../performance/rows.ts';
import { PERFORMANCE_TEXT } from '../../performance/texts.ts';
import { listStranded } from '../../skeleton/stranded/set.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { isLossOpen } from '../facts/lost-writes.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import { otherPrimaryOf } from '../facts/peers.ts';
import { type DrSnapshot, drSnapshotOf } from '../facts/snapshot.ts';
import { clusterNameOf } from '../facts/words.ts';
import { deliveriesOf, entriesOfRun } from '../hooks/views.ts';
import { readRuns, resumableRun, type WorkflowRun } from './journal.ts';
import type { WorkflowParts } from './parts.ts';
import { reportOf } from './report-text.ts';

/** Returns the reports, newest first. `runningId` is the run that a request is working on now. */
export async function readReports(
  parts: WorkflowParts,
  runningId: number | undefined,
  checksAddress: boolean,
  namesHolders: boolean,
): Promise<readonly Report[]> {
  const { dr, hooks, peers, readiness } = parts;
  const runs = await readRuns(dr);
  const [latest] = runs;
  if (latest === undefined) return [];
  // In this order, so that the address is checked after each delivery that the report shows.
  const events = await hooks.entries();
  const publicAddress =
    checksAddress && latest.finished !== undefined ? await hooks.publicAddress() : undefined;
  const absent = await notEnrolled(dr, peers);
  const enrolled = latest.claim ? await dr.deps.barrier.read(listSecondaries) : [];
  const shortfall = await shortfallOf(dr);
  const shares = await readiness.sharesNotice(latest.started);
  const promotion = await dr.deps.barrier.read(lastPromotion);
  const performanceSteps = await pausedLinks(dr);
  const snapshot = drSnapshotOf(dr);
  const awaitsFormer = snapshot.row.mode === 'primary' && snapshot.row.announceTo !== undefined;
  const kept = (await dr.deps.barrier.read(listStranded)).map(({ id }) => id);
  const own = (latest.stranded ?? []).filter(({ id }) => kept.includes(id));
  const lostWrites = latest.promotion ? isLossOpen(snapshot, promotion) : own.length > 0;
  const { settings, cooldownUntil } = dr.witness.view();
  const present = {
    cooldownUntil: settings.mode === 'on' ? cooldownUntil : undefined,
    absent,
    inherited: enrolled.filter(({ inherited }) => inherited).map(({ id }) => id),
    awaitsFormer,
    performanceSteps,
    pluginSteps: readiness.pluginSteps(),
    interruption: (await readiness.interruptions())[0],
    shortfall,
    shares,
    lostWrites,
    hasOtherSets: snapshot.stranded.sets > own.length,
    publicUrl: hooks.publicUrl,
    unreachableSince: lagUnknownSince(snapshot),
  };
  const resumable = resumableRun(snapshot.ledger, runs);
  const stateOf = (run: WorkflowRun): Report['state'] => {
    if (run.finished !== undefined) return 'done';
    if (run.id === runningId) return 'running';
    if (run !== resumable) return 'abandoned';
    return run.waiting === undefined ? 'interrupted' : 'waiting';
  };
  return runs.map((run, at) => {
    const state = stateOf(run);
    const isCurrent = at === 0 && (state === 'done' ? resultHolds(snapshot, run) : state !== 'abandoned');
    const outdated =
      at === 0
        ? `This report is out of date: ${roleText(snapshot)}.`
        : `Report ${runs[at - 1]?.id} is newer.`;
    const span = { started: run.started, until: runs[at - 1]?.started, epochId: run.promotion?.epoch.id };
    const orderedBy = namesHolders && run.holder ? `${run.orderedBy}, as ${run.holder}` : run.orderedBy;
    return reportOf(
      { ...run, orderedBy },
      {
        ...present,
        state,
        hooks: deliveriesOf(entriesOfRun(events, span)),
        ...(isCurrent ? { outdated: undefined, publicAddress } : { outdated }),
      },
    );
  });
}

async function notEnrolled({ deps, state }: DrContext, peers: PeerRegistry): Promise<readonly Peer[]> {
  if (state.role() !== 'primary') return [];
  const enrolled = (await deps.barrier.read(listSecondaries)).map(({ usedBy }) => usedBy);
  return peers.known().filter(({ clusterId }) => !enrolled.includes(clusterId));
}

/** Returns a next step for each performance secondary that is paused until an operator decides on its paths filter. */
async function pausedLinks({ deps, state }: DrContext): Promise<readonly string[]> {
  if (state.role() !== 'primary' || deps.barrier.ledger.integrity.isDamaged) return [];
  if ((await deps.barrier.read(loadRole)).mode !== 'primary') return [];
  return (await deps.barrier.read(undecidedFilters))
    .filter(({ undecided }) => undecided?.pause)
    .map(({ id }) => `${PERFORMANCE_TEXT.linkPaused(id)} ${PERFORMANCE_TEXT.decideFilter}`);
}

/** Describes why the write lease or synchronous replication blocks writes on this primary, or is suspended. */
async function shortfallOf({ state, guard }: Pick<Dr, 'state' | 'guard'>): Promise<string | undefined> {
  if (state.role() !== 'primary') return undefined;
  const blockage = await guard.blockage();
  if (blockage !== undefined) return guard.isOnProbation() ? blockage : SAFETY_TEXT.blocked(blockage);
  if (guard.suspension()?.mounts?.length === 0) return WITNESS_TEXT.overridden;
  return guard.suspension()?.reason === 'promotion' ? SAFETY_TEXT.suspendedByPromotion : undefined;
}

function resultHolds({ row, role, view, ledger }: DrSnapshot, { promotion, other }: WorkflowRun): boolean {
  if (promotion !== undefined) return role === 'primary' && ledger.head().epoch.id === promotion.epoch.id;
  const linked = row.mode === 'secondary' && row.link?.primaryClusterId === other?.clusterId;
  return linked && role !== 'replaced' && view.contact?.sealed !== true;
}

function roleText(snapshot: DrSnapshot): string {
  const [self, other] = [clusterNameOf(snapshot.self), clusterNameOf(otherPrimaryOf(snapshot))];
  switch (snapshot.role) {
    case 'disabled':
      return `${self} has left the replication set`;
    case 'primary':
      return `${self} is a primary now, in epoch ${snapshot.ledger.head().epoch.counter}`;
    case 'fenced':
    case 'replaced':
      return `another cluster took over, and ${self} does not follow it`;
    case 'idle':
      return `${self} follows no primary now`;
    default:
      return snapshot.view.contact?.sealed
        ? `${other} was demoted`
        : `${self} is a secondary of ${other} now`;
  }
}
