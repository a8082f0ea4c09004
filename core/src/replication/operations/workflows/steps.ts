/**
 * The steps of the DR workflows: failover, switchover, failback and follow. Every step checks the state of the cluster first, so
 * it can safely run again. "The source" is the Vault or OpenBao cluster that a warm standby copies. A `Link` is the address and
 * credentials for following a primary. The switchover *agreement* holds the certificates with which the demoted primary will
 * follow this cluster, and is stored just before the primary stops.
 */

import { counted } from '@holdfast/api/counted';
import type { Workflow } from '@holdfast/api/failover';
import { assert } from '../../../base/assert.ts';
import type { Signal, Timers } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { demote } from '../../dr/commands/demote.ts';
import { type Preflight, promote } from '../../dr/commands/promote.ts';
import { followLink } from '../../dr/commands/update-primary.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { missingRecords } from '../../dr/facts/outlook.ts';
import { isPrimaryReachable, servingFacts } from '../../dr/facts/serving.ts';
import { spendOperationToken } from '../../dr/operation-token.ts';
import type { Link } from '../../dr/rows.ts';
import { sourceEndOf } from '../../dr/source/end.ts';
import type { SourceView } from '../../dr/source/follower.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { loadAgreement, type SwitchoverAgreement } from '../../dr/switchover-agreement.ts';
import { TEXT } from '../../dr/texts.ts';
import { awaitReview } from '../../skeleton/stranded/review.ts';
import { listStranded } from '../../skeleton/stranded/set.ts';
import { reasonOf, walEntries } from '../../skeleton/words.ts';
import { saveLastFailover } from '../auto-failover/records.ts';
import { primaryIn } from '../facts/peers.ts';
import { drSnapshotOf, type SnapshotSource } from '../facts/snapshot.ts';
import { sourceStatusText } from '../facts/source.ts';
import { clusterNameOf } from '../facts/words.ts';
import { failuresIn, preventsServing } from '../readiness/check.ts';
import { enroll } from './join.ts';
import { type StepName, saveRun, type WorkflowRun } from './journal.ts';
import type { WorkflowParts } from './parts.ts';
import type { WorkflowRequest } from './request.ts';
import { demotePrimary, prepareAgreement } from './switchover.ts';

export type StepContext = Pick<WorkflowParts, 'dr' | 'peers' | 'readiness'> & {
  readonly request: WorkflowRequest;
  /** Aborted when the node is sealed. */
  readonly signal: Signal;
};

/** What the steps of one attempt have produced. Only `run` is stored. */
export type Progress = {
  readonly run: WorkflowRun;
  /** From `enroll`, unless this cluster already follows the primary. */
  readonly link?: Link;
  /** From `prepare`. */
  readonly prepared?: SwitchoverAgreement;
  /** From `hand-over`: the end of the demoted primary's WAL. */
  readonly lastHead?: Head;
  /**
   * Set by `last-snapshot` when it first succeeds. The request then responds at once, so that the operator is told to stop the
   * source while its clients are waiting.
   */
  readonly isSnapshotNew?: boolean;
};

type StepResult = Promise<Partial<Progress>>;

type StepDefinition = {
  readonly text: (self: string, other: string) => string;
  readonly run: (context: StepContext, progress: Progress) => StepResult;
};

const SWITCHOVER = ['catch-up', 'check', 'prepare', 'hand-over', 'promote'] as const;

/** The steps of each workflow, in order. */
export const STEPS_OF: { readonly [workflow in Workflow]: readonly StepName[] } = {
  failover: ['check', 'promote'],
  switchover: SWITCHOVER,
  failback: ['enroll', 'join', ...SWITCHOVER],
  follow: ['enroll', 'join', 'catch-up'],
};

/** The steps of a warm standby's switchover (a cutover). It cannot demote its source, so it waits for an operator to stop it. */
const CUT_OVER = ['check', 'last-snapshot', 'source-stop', 'promote'] as const;

export const STEPS: { readonly [name in StepName]: StepDefinition } = {
  enroll: { run: enrollStep, text: (self, other) => `Get an activation token for ${self} from ${other}.` },
  join: { run: joinStep, text: (self, other) => `Make ${self} a secondary of ${other}, without a wipe.` },
  'catch-up': { run: catchUpStep, text: (self, other) => `Wait until ${self} has caught up with ${other}.` },
  check: { run: checkStep, text: (self) => `Run the readiness checks on ${self}.` },
  prepare: { run: prepareStep, text: (_, other) => `Generate new certificates while ${other} still serves.` },
  'hand-over': {
    run: handOverStep,
    text: (self, other) =>
      `Demote ${other}: it drains calls to external systems (up to 30 s), stops writes, sends its last WAL entries and follows ${self}.`,
  },
  'last-snapshot': { run: lastSnapshotStep, text: (_, other) => `Take a last snapshot of ${other}.` },
  'source-stop': {
    run: sourceStopStep,
    text: (_, other) => `Watch ${other} for writes, until an operator has sealed or stopped all its nodes.`,
  },
  promote: { run: promoteStep, text: (self) => `Promote ${self} in a new epoch.` },
};

/** A request responds after this long, well before clients and proxies time out. The next one resumes the wait. */
const CATCH_UP_MS_MAX = 15_000;
/** A secondary that has just started needs a moment to connect to its primary. */
const RECONNECT_MS = 1500;
/** A secondary that was up to date this recently receives the remaining entries while the primary drains. */
const BEHIND_MS_MAX: number = 2 * HEARTBEAT_MS;
const POLL_MS = 25;

export function stepsOf({
  workflow,
  ofSource,
}: Pick<WorkflowRun, 'workflow' | 'ofSource'>): readonly StepName[] {
  return ofSource && workflow === 'switchover' ? CUT_OVER : STEPS_OF[workflow];
}

/** Whether this cluster is connected to a primary that has not been replaced. */
export function isFollowingPrimary(dr: DrContext): boolean {
  return ['secondary', 'syncing'].includes(dr.state.role()) && isPrimaryReachable(servingFacts(dr));
}

/**
 * Whether the primary may already have been demoted in a switchover to this cluster. There is then no connection to it, and none
 * is needed.
 */
export async function isMidSwitchover(dr: DrContext, workflow: Workflow): Promise<boolean> {
  if (!STEPS_OF[workflow].includes('hand-over') || dr.state.role() !== 'secondary') return false;
  return !isFollowingPrimary(dr) && (await loadAgreement(dr)) !== undefined;
}

/** Waits briefly for a secondary to connect to its primary, then asks the other secondaries whether that primary was replaced. */
export async function awaitLink(dr: Dr, workflow: Workflow, signal: Signal): Promise<void> {
  if (!['secondary', 'syncing'].includes(dr.state.role()) || (await isMidSwitchover(dr, workflow))) return;
  await pollUntil(dr.deps.env.timers, RECONNECT_MS, () => isFollowingPrimary(dr), signal);
  // The primary may not know yet that it was replaced.
  await dr.roles.secondary()?.askSiblings();
}

/** Whether `condition` became true within `ms`. */
export async function pollUntil(
  timers: Timers,
  ms: number,
  condition: () => boolean,
  signal: Signal,
): Promise<boolean> {
  for (let waited = 0; waited < ms && !condition(); waited += POLL_MS) await timers.sleep(POLL_MS, signal);
  return condition();
}

async function enrollStep({ dr, peers, request, signal }: StepContext, { run }: Progress): StepResult {
  if (isFollowingPrimary(dr) || (await isMidSwitchover(dr, run.workflow))) return {};
  // Authorize again: the request may have been admitted with a token that only allows waiting for a catch-up, and the connection
  // may have dropped since.
  await request.authorize();
  const link = await enroll(dr, peers, request, signal);
  return { link, run: { ...run, other: primaryIn(link) } };
}

async function joinStep({ dr, request }: StepContext, { link }: Progress): StepResult {
  if (link === undefined) return {};
  // An operator's update-primary may have come in between, and takes precedence.
  const check = request.automatic && request.authorize;
  // A fenced primary is demoted and linked in one commit, so it is never a secondary without a primary.
  await (dr.state.role() === 'fenced' ? demote(dr, { link }) : followLink(dr, link, check));
  return {};
}

async function catchUpStep({ dr, signal }: StepContext, { run }: Progress): StepResult {
  if (await isMidSwitchover(dr, run.workflow)) return {};
  const hasEnded = () => isCaughtUp(dr) || dr.state.view().lacksSpace === true;
  await pollUntil(dr.deps.env.timers, CATCH_UP_MS_MAX, hasEnded, signal);
  if (isCaughtUp(dr)) {
    // Apply the received WAL entries now. In a switchover this work would otherwise prolong the outage.
    await dr.deps.barrier.ledger.inbox?.drain();
    const sets = (await dr.deps.barrier.read(listStranded)).filter(({ kept }) => kept >= run.started);
    // With its review, the primary has applied the lost revocations.
    for (const set of sets)
      await awaitReview({ store: dr.deps.barrier, timers: dr.deps.env.timers }, set, signal);
    const stranded = sets.map(({ id, from, to, records, complete }) => ({ id, from, to, records, complete }));
    return { run: { ...run, stranded } };
  }
  const { error, progress, lacksSpace } = dr.state.view();
  if (lacksSpace)
    throw badRequest(`${error}. The data is unchanged. Free that space, and the sync starts by itself`);
  if (!isFollowingPrimary(dr))
    throw new Fault(`the link to the primary is down (${error ?? 'no heartbeat'})`);
  const waiting =
    progress === undefined
      ? `${walEntries(missingRecords(drSnapshotOf(dr)) ?? 0)} behind`
      : `${progress.done} of ${counted(progress.total, 'key')} synchronized`;
  return { run: { ...run, waiting } };
}

function isCaughtUp(dr: SnapshotSource): boolean {
  if (!isFollowingPrimary(dr)) return false;
  const snapshot = drSnapshotOf(dr);
  const { state, fresh, streamStarted } = snapshot.view;
  if (state !== 'stream-wals' || streamStarted === undefined) return false;
  return (
    missingRecords(snapshot) === 0 ||
    (fresh !== undefined && snapshot.monotonic - fresh.monotonic <= BEHIND_MS_MAX)
  );
}

async function checkStep({ dr, readiness, request }: StepContext, { run }: Progress): StepResult {
  // The primary has already stopped, so a refusal would only prolong the outage.
  if (await isMidSwitchover(dr, run.workflow)) return {};
  // A cluster that has just rejoined has other audit devices than those that the plan probed.
  if (run.workflow === 'failback') await readiness.host.probeNow();
  const { checks } = await readiness.current();
  const failures = failuresIn(request.automatic ? checks.filter(preventsServing) : checks);
  if (failures.length > 0 && !request.force) throw badRequest(TEXT.needsForce(failures));
  return { run: { ...run, skipped: [...new Set([...run.skipped, ...failures])] } };
}

async function prepareStep({ dr }: StepContext, { run }: Progress): StepResult {
  return { prepared: await prepareAgreement(dr, run.primaryClusterAddr ?? '') };
}

async function handOverStep({ dr, readiness, signal }: StepContext, { prepared }: Progress): StepResult {
  assert(prepared !== undefined, 'every attempt runs prepare before hand-over');
  return { lastHead: await readiness.host.holdingPort(() => demotePrimary(dr, prepared, signal)) };
}

async function lastSnapshotStep(context: StepContext, { run }: Progress): StepResult {
  const { dr } = context;
  dr.source.follower?.cutOver();
  if (await pollSource(context, ({ cutOver }) => (cutOver?.snapshots ?? 0) > 0))
    return { isSnapshotNew: run.done['last-snapshot'] === undefined };
  const { source } = dr.state.view();
  if (source?.activity === 'waiting' && source.state !== 'following')
    throw new Fault(`no last snapshot was applied. ${sourceStatusText(source).summary}`);
  return { run: { ...run, waiting: 'the last snapshot is being converted' } };
}

async function sourceStopStep(context: StepContext, { run, isSnapshotNew }: Progress): StepResult {
  const { clock } = context.dr.deps.env;
  const hasStopped = ({ cutOver, activity, nodes }: SourceView) =>
    cutOver?.stoppedSince !== undefined &&
    nodes !== undefined &&
    clock.now() - cutOver.stoppedSince >= nodes.stoppedAfterMs &&
    activity === 'waiting';
  if (context.request.force) {
    await pollSource(
      context,
      (source) => hasStopped(source) || sourceEndOf(source, clock.now()).writtenAfter !== 'unknown',
    );
    return {};
  }
  const isStopped = !isSnapshotNew && (await pollSource(context, hasStopped));
  const source = sourceOf(context.dr);
  if (!isStopped) return { run: { ...run, waiting: cutOverAdvice(source) } };
  const { writtenAfter, summary } = sourceEndOf(source, clock.now());
  if (writtenAfter === 'yes')
    throw badRequest(TEXT.needsForce([summary, 'Start the source again to get those writes.']));
  return {};
}

/** Tells the operator what to do with the source next. It may be stopped only while this cluster has all its writes. */
function cutOverAdvice(source: SourceView): string {
  const { state, cutOver, applied } = source;
  if (cutOver?.stoppedSince !== undefined)
    return 'no node of the source answers, but it may be electing another active node';
  if (state !== 'following') {
    const { summary, remedy } = sourceStatusText(source);
    return reasonOf(`keep the source running. ${summary} ${remedy}`);
  }
  if (applied?.unenforced)
    return reasonOf(
      `keep the source running. ${SOURCE_TEXT.unenforced(applied.unenforced)} ${SOURCE_TEXT.closedRemedy}`,
    );
  if (cutOver?.isBusy || (cutOver?.last?.index ?? 0) > (applied?.raftIndex ?? 0))
    return 'its data is still changing. Stop the writes of its clients, and keep the source running';
  return 'the last snapshot is applied. Seal or stop all nodes of the source now';
}

function sourceOf({ state }: DrContext): SourceView {
  const { source } = state.view();
  if (source === undefined) throw badRequest(TEXT.notSecondary);
  return source;
}

function pollSource(
  { dr, signal }: StepContext,
  condition: (source: SourceView) => boolean,
): Promise<boolean> {
  return pollUntil(dr.deps.env.timers, CATCH_UP_MS_MAX, () => condition(sourceOf(dr)), signal);
}

/** The commit that opens the new epoch also finishes the run, so no crash can separate the two. */
async function promoteStep({ dr, request }: StepContext, { run, lastHead }: Progress): StepResult {
  const agreed = lastHead && (await loadAgreement(dr))?.agreed;
  const record: Preflight['record'] = async (tx, promotion, contact) => {
    await spendOperationToken(tx);
    await saveRun(tx, {
      ...run,
      promotion,
      finished: promotion.time,
      completeUntil: promotion.forced ? undefined : contact?.complete,
      servedUntil: agreed ?? run.claim?.lastGrant ?? promotion.source?.requested ?? contact?.time,
    });
    if (run.claim === undefined) return;
    const [from, to] = [clusterNameOf(run.other), clusterNameOf(run.self)];
    const { time, epoch } = promotion;
    await saveLastFailover(dr, tx, { time: rfc3339(time), epoch: epoch.counter, from, to, report: run.id });
  };
  await promote(dr, {
    primaryClusterAddr: run.primaryClusterAddr ?? '',
    force: request.force && lastHead === undefined,
    lastHead,
    claim: request.automatic?.claim,
    withoutWitness: request.withoutWitness,
    preflight: async () => ({ warnings: [], record }),
  });
  return {};
}
