/**
 * Runs failover, switchover, failback and follow. A workflow runs on the cluster that takes over or rejoins, one at a time, and
 * only on the request of an operator or of `auto-failover/`: a restart resumes no promotion (invariant R12).
 *
 *   request ─▶ admit (plan.ts) ─▶ each step (steps.ts), journalled when it ends ─▶ report (reports.ts)
 *
 * A failover has two steps: `check`, and `promote`, which calls the command in `dr/commands/promote.ts`.
 */

import type { Plan, Report, Workflow } from '@holdfast/api/failover';
import { assert } from '../../../base/assert.ts';
import { Mutex } from '../../../base/mutex.ts';
import { badRequest, Refusal, sealedRefusal } from '../../../base/refusal.ts';
import type { Dr } from '../../dr/dr.ts';
import { mustAllow } from '../../dr/role.ts';
import type { Peer } from '../../dr/rows.ts';
import { TEXT } from '../../dr/texts.ts';
import { checkSecondaryId } from '../../link/enroll/registry.ts';
import { checkClusterAddr } from '../../skeleton/commands.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { otherPrimaryOf, peerOf, selfOf } from '../facts/peers.ts';
import { type DrSnapshot, drSnapshotOf } from '../facts/snapshot.ts';
import { clusterNameOf } from '../facts/words.ts';
import { readRuns, resumableRun, type StepName, saveRun, type WorkflowRun } from './journal.ts';
import type { WorkflowParts } from './parts.ts';
import { NO_WITNESS, planOf } from './plan.ts';
import { readReports } from './reports.ts';
import type { WorkflowRequest } from './request.ts';
import { awaitLink, type Progress, pollUntil, STEPS, stepsOf } from './steps.ts';

/** How long the response to a switchover waits for the former primary to reconnect. Clients are served meanwhile. */
const REJOIN_WAIT_MS_MAX = 3000;
/**
 * How long the response waits for the former primary to start failing its health checks, so that a script then finds only one
 * healthy cluster.
 */
const OVERLAP_WAIT_MS_MAX = 15_000;

const TITLES: { readonly [workflow in Workflow]: string } = {
  failover: 'Failover',
  switchover: 'Switchover',
  failback: 'Failback',
  follow: 'Rejoin',
};

export class Workflows {
  readonly #parts: WorkflowParts;
  readonly #oneAtATime = new Mutex();
  #runningId: number | undefined;

  constructor(parts: WorkflowParts) {
    this.#parts = parts;
  }

  /** Returns the plan of a workflow. Refusal 400 when `cluster` names another cluster. */
  async plan(workflow: Workflow, cluster: string): Promise<Plan> {
    const { dr, readiness } = this.#parts;
    checkCluster(selfOf(dr), cluster);
    await readiness.host.refresh();
    return planOf(this.#parts, workflow, await readRuns(dr));
  }

  /** Starts or resumes a run. Refusal 400 when the plan or the other cluster refuses, 503 when a fault interrupts it. */
  run(request: WorkflowRequest): Promise<Report> {
    const work = async () => {
      const run = await (request.automatic ? this.#admitAutomatic(request) : this.#admit(request));
      if (run !== undefined) await this.#attempt(request, run);
      const [report] = await this.reports(undefined, true);
      if (report === undefined) throw new Refusal(503, TEXT.bootstrapping);
      if (run !== undefined && report.state === 'done') this.#announce(run, 'done', report.summary);
      return report;
    };
    return this.#parts.roleChanges.during(() => this.#oneAtATime.run(work));
  }

  /**
   * Whether a workflow is running. Also true on the primary of a switchover, until load balancers have had time to find its
   * successor.
   */
  isRunning(): boolean {
    return this.#parts.roleChanges.isRunning() || this.#parts.dr.forwarding.overlaps();
  }

  /** The run that a request is working on now. */
  runningId(): number | undefined {
    return this.#runningId;
  }

  /**
   * Returns the reports of this cluster's runs, newest first. `namesHolders` adds the display name of the token that started each run. The check of the
   * public address may take seconds, so no workflow waits for it.
   */
  reports(check?: 'with the public address', namesHolders = false): Promise<readonly Report[]> {
    return readReports(this.#parts, this.#runningId, check !== undefined, namesHolders);
  }

  /** The run that the request starts or resumes; undefined when its work is already done. Stores nothing. */
  async #admit(request: WorkflowRequest): Promise<WorkflowRun | undefined> {
    const { dr, readiness } = this.#parts;
    const { workflow } = request;
    const signal = dr.state.signal();
    if (signal.aborted) throw sealedRefusal();
    checkCluster(selfOf(dr), request.cluster);
    checkClusterAddr(request.primaryClusterAddr);
    if (request.id !== '') checkSecondaryId(request.id);
    if (workflow !== 'failover') await awaitLink(dr, workflow, signal);
    const usesWitness =
      workflow === 'failover' && !request.withoutWitness && dr.witness.view().settings.mode === 'on';
    await Promise.all([readiness.host.probeNow(), usesWitness && dr.witness.checkWitness(signal)]);
    const runs = await readRuns(dr);
    const plan = await planOf(this.#parts, workflow, runs);
    if (plan.possible === 'done') return undefined;
    if (plan.possible === 'no') throw badRequest(plan.summary);
    if (plan.possible === 'force' && !request.force) throw badRequest(TEXT.needsForce(plan.obstacles));
    if (plan.needs.includes('without_witness') && !request.withoutWitness) throw badRequest(NO_WITNESS);
    if (plan.needs.includes('primary_token') && request.primaryToken === '' && !request.connect.token)
      throw badRequest(TEXT.noPrimaryToken);
    await request.authorize();
    return runFor(request, plan, runs, drSnapshotOf(dr));
  }

  /**
   * Admits an automatic run. It needs no plan, which would probe this host and wait for the lost cluster: the steps check the
   * role and the readiness. Like an operator's request, it is written to the local log of DR operations before it changes
   * anything (invariant R25).
   */
  async #admitAutomatic(request: WorkflowRequest): Promise<WorkflowRun> {
    const { dr } = this.#parts;
    const { workflow } = request;
    if (dr.state.signal().aborted) throw sealedRefusal();
    if (workflow === 'failover') mustAllow(dr.state.role(), 'promote');
    await request.authorize();
    const runs = await readRuns(dr);
    const unfinished = resumableRun(dr.deps.barrier.ledger, runs);
    const resumes = workflow === 'follow' && unfinished?.automatic ? unfinished.id : null;
    if (resumes === null)
      await dr.deps.relay?.record({
        path: `sys/replication/dr/${workflow}`,
        body: { automatic: true },
        from: '',
      });
    if (dr.state.signal().aborted) throw sealedRefusal();
    return runFor(request, { resumes, obstacles: [] }, runs, drSnapshotOf(dr));
  }

  async #attempt(request: WorkflowRequest, run: WorkflowRun): Promise<void> {
    assert(this.#runningId === undefined, 'one workflow runs at a time');
    this.#runningId = run.id;
    try {
      const { lastHead } = await this.#runSteps(request, run);
      if (lastHead !== undefined) await awaitFormerPrimary(this.#parts.dr);
    } finally {
      this.#runningId = undefined;
      this.#parts.reports.changed();
    }
  }

  async #runSteps(request: WorkflowRequest, admitted: WorkflowRun): Promise<Progress> {
    const { dr, peers, readiness } = this.#parts;
    const context = { dr, peers, readiness, request, signal: dr.state.signal() };
    const { clock } = dr.deps.env;
    const { workflow } = request;
    const steps = stepsOf(admitted);
    let progress: Progress = { run: await this.#save(admitted) };
    if (Object.keys(admitted.done).length === 0)
      this.#announce(
        admitted,
        'begun',
        `${TITLES[workflow]} started ${admitted.automatic ? 'automatically ' : ''}on ${clusterNameOf(admitted.self)}.`,
      );
    try {
      for (const step of steps) {
        dr.log.write('debug', `${workflow}: ${step}`);
        const started = clock.monotonic();
        progress = { ...progress, ...(await STEPS[step].run(context, progress)) };
        // A secondary that is still catching up responds with its progress, and the next request resumes.
        if (progress.run.waiting !== undefined) return { run: await this.#save(progress.run) };
        const run = withStepDone(progress.run, step, clock.monotonic() - started);
        const finished = step === steps.at(-1) && { finished: clock.now() };
        progress = { ...progress, run: await this.#save({ ...run, ...finished }) };
      }
      dr.forwarding.endTakeover();
      return progress;
    } catch (failure) {
      dr.forwarding.endTakeover();
      const error = context.signal.aborted ? 'this node was sealed or stepped down' : reasonOf(failure);
      this.#announce(admitted, 'interrupted', `The ${workflow} stopped: ${error}.`);
      // If this write fails, the journal still shows the run as interrupted.
      await this.#save({ ...progress.run, error }).catch(() => undefined);
      throw new Refusal(failure instanceof Refusal ? failure.status : 503, TEXT.interrupted(workflow, error));
    }
  }

  async #save(run: WorkflowRun): Promise<WorkflowRun> {
    await this.#parts.dr.deps.barrier.transact((tx) => saveRun(tx, run));
    return run;
  }

  #announce(
    { workflow, automatic, attempts, claim }: WorkflowRun,
    stage: 'begun' | 'done' | 'interrupted',
    text: string,
  ): void {
    // The retries of a rejoin would displace the rest of the history.
    if (automatic && attempts > 1 && stage !== 'done') return;
    const level = stage === 'interrupted' || claim !== undefined ? 'warn' : 'info';
    this.#parts.dr.log.write(level, text);
    this.#parts.history.record(`${workflow}-${stage}`, level, text);
  }
}

/** Throws Refusal 400 unless `cluster` is empty, or is the name or ID of this cluster. */
export function checkCluster(self: Peer, cluster: string): void {
  const names = ['', self.clusterId, clusterNameOf(self)].map((name) => name.toLowerCase());
  if (!names.includes(cluster.trim().toLowerCase()))
    throw badRequest(TEXT.otherCluster(clusterNameOf(self), cluster));
}

/** A new run, or the next attempt of the one that the plan resumes. */
function runFor(
  request: WorkflowRequest,
  plan: Pick<Plan, 'resumes' | 'obstacles'>,
  runs: readonly WorkflowRun[],
  snapshot: DrSnapshot,
): WorkflowRun {
  const before = runs.find(({ id }) => id === plan.resumes);
  return {
    id: (runs[0]?.id ?? 0) + 1,
    workflow: request.workflow,
    started: snapshot.now,
    done: {},
    ...before,
    from: snapshot.ledger.head().epoch,
    self: peerOf(snapshot.self),
    other: otherPrimaryOf(snapshot),
    orderedBy: request.orderedBy,
    holder: request.holder,
    automatic: request.automatic && true,
    claim: request.automatic?.claim,
    ofSource: snapshot.view.source && true,
    primaryClusterAddr: request.primaryClusterAddr || before?.primaryClusterAddr,
    attempts: (before?.attempts ?? 0) + (before?.waiting === undefined ? 1 : 0),
    skipped: plan.obstacles.length > 0 ? plan.obstacles : (before?.skipped ?? []),
    error: undefined,
    waiting: undefined,
  };
}

function withStepDone(run: WorkflowRun, step: StepName, ms: number): WorkflowRun {
  return { ...run, done: { ...run.done, [step]: (run.done[step] ?? 0) + Math.round(ms) } };
}

async function awaitFormerPrimary({ deps, state, forwarding }: Dr): Promise<void> {
  const hasRejoined = () => state.sessions().some(({ phase }) => phase === 'stream');
  await pollUntil(deps.env.timers, REJOIN_WAIT_MS_MAX, hasRejoined, state.signal());
  const overlapMs = Math.min(forwarding.announcedOverlapMs(), OVERLAP_WAIT_MS_MAX);
  if (overlapMs > 0) await deps.env.timers.sleep(overlapMs, state.signal());
}
