/**
 * A background job that runs a recovery from a snapshot, or its dry run, on the active node. It outlives its request, and ends
 * early if the snapshot is unloaded or the caller's token ends.
 *
 * It runs a plan, a list of tasks that each recover one item, mount or namespace. A plan has `isWhole` set if it recovers one
 * such thing rather than a folder of items. All other tasks then depend on the first, so a refusal of the first fails the job. A
 * task's `follows` lists the mounts for which it needs the writes made after the snapshot.
 *
 * The outcomes go into a report with remarks on single paths. A remark with the effect `regains` warns that the recovery makes
 * that path grant access again. The other remarks say why a path was left out.
 */

import type { Recovery } from '@holdfast/api/recovery';
import { Throttle, TIME_SHARES, WriteLoad } from '../../../base/budget.ts';
import { uuid } from '../../../base/ids.ts';
import { type Namespace, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { deniedByPolicy, Refusal, withoutErrorList } from '../../../base/refusal.ts';
import { allEnded, createScope } from '../../../base/scope.ts';
import type { Caller, Context } from '../../../model/logical/context.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import type { Core } from '../../kernel/core.ts';
import { demandOfMount } from '../../kernel/durability/mount-demands.ts';
import { type Comparison, comparisonOf } from './comparison.ts';
import { LaterWrites } from './later-writes.ts';
import { Permits } from './permits.ts';
import { planRecovery, type RecoveryRequest, type TaskPlan } from './plan.ts';
import { Report } from './report.ts';
import type { Outcome, RecoveryRun, Task } from './task.ts';

/** The request that starts a job. */
export type JobOrigin = Pick<Context, 'request' | 'mount'>;

/** The number of secrets whose transactions share a commit. Other items may share a storage entry, so they run one at a time. */
const SECRETS_PER_BATCH = 32;

/** Client write rate that counts as full load. It is low because the recovery's own commits slow the clients down. */
const CONTENDED_WRITES_PER_SECOND = 10;

export class RecoveryJob {
  readonly id: string;
  /** What to recover: the snapshot, the source and destination paths, and the options of the recovery request. */
  readonly order: RecoveryRequest;
  readonly caller: Caller;
  readonly namespace: Namespace | undefined;
  /** Resolves when the job has ended. Never rejects. */
  readonly ended: Promise<void>;
  state: Recovery['state'] = 'running';
  failure: Refusal | undefined;
  /** The plan of a finished dry run, until a recovery takes it. */
  plan: TaskPlan | undefined;
  readonly #core: Core;
  readonly #origin: JobOrigin;
  readonly #scope = createScope();
  readonly #progress = { done: 0, total: 0 };
  #report: Report;
  #isMissingOnly: boolean;

  constructor(
    core: Core,
    caller: Caller,
    namespace: Namespace | undefined,
    recoveryRequest: RecoveryRequest,
    plan: TaskPlan | undefined,
    origin: JobOrigin,
  ) {
    this.id = uuid(core.env.entropy);
    this.order = recoveryRequest;
    this.caller = caller;
    this.namespace = namespace;
    this.#isMissingOnly = recoveryRequest.missing_only ?? false;
    this.#core = core;
    this.#origin = origin;
    this.#report = new Report(namespace);
    this.ended = this.#run(plan);
  }

  cancel(): void {
    void this.#scope.end();
  }

  status(): Recovery {
    return {
      id: this.id,
      ...this.order,
      missing_only: this.#isMissingOnly,
      state: this.state,
      error: this.failure?.message ?? '',
      progress: { ...this.#progress },
      ...this.#report.fields(),
    };
  }

  async #run(given: TaskPlan | undefined): Promise<void> {
    const core = this.#core;
    const log = core.env.log.named('backup');
    try {
      await core.backups.loaded.use(this.order.snapshot_id, async (snapshot) => {
        const comparison = comparisonOf(core, snapshot, this.#scope.signal);
        const plan = given ?? (await planRecovery(comparison, this));
        this.#isMissingOnly = this.order.missing_only ?? !plan.isWhole;
        this.#report = new Report(this.namespace, plan.leftOut);
        this.#progress.total = plan.total;
        const perform = () => this.#perform(comparison, plan);
        await (this.order.dry_run ? perform() : snapshot.track(perform));
        this.#progress.total = this.#progress.done;
        if (this.order.dry_run) this.plan = { ...plan, total: this.#progress.total };
      });
      this.state = 'done';
    } catch (error) {
      if (!(error instanceof Refusal))
        log.write('error', 'a recovery failed', { id: this.id, reason: String(error) });
      this.failure =
        error instanceof Refusal ? error : new Refusal(500, 'the recovery failed: see the server log');
      this.state = 'failed';
    }
    const path = namespacePath(this.namespace) + this.order.to;
    if (!this.order.dry_run)
      log.write('info', 'a recovery ended', {
        id: this.id,
        path,
        state: this.state,
        ...this.#report.fields().counts,
      });
  }

  async #perform(comparison: Comparison, { tasks, isWhole }: TaskPlan): Promise<void> {
    const { core } = comparison;
    const { guard } = core.replication;
    // Until the load has been measured, assume that clients are writing.
    const writes = new WriteLoad(core.env.clock, core.barrier.ledger, CONTENDED_WRITES_PER_SECOND, 1);
    const run: RecoveryRun = {
      ...comparison,
      isDry: this.order.dry_run,
      isMissingOnly: this.#isMissingOnly,
      revives: this.order.revive_credentials,
      caller: this.caller,
      request: this.#origin.request,
      planned: new Set(tasks.filter(({ kind }) => kind !== 'secret').map(({ to }) => to)),
      throttle: new Throttle(core.env, TIME_SHARES.recovery, undefined, writes),
      writes,
      history: new LaterWrites(comparison, new Set(tasks.flatMap(({ follows }) => follows))),
      note: (path, text) => this.#report.note(path, text),
      advance: (entries) => {
        this.#progress.done += entries;
      },
    };
    for (let at = 0; at < tasks.length;) {
      const next = tasks.slice(at, at + SECRETS_PER_BATCH);
      const batch = next.every(({ kind }) => kind === 'secret') ? next : next.slice(0, 1);
      const durabilityDemands = [...new Set(batch.map(({ target }) => target))].map((mount) =>
        demandOfMount(core, mount),
      );
      const permits = await Permits.renewed(core, this.caller);
      await run.pace();
      if (!run.isDry) await guard.admit(durabilityDemands);
      if (!run.isDry) await Promise.all(batch.map((task) => this.#audit(task)));
      const begun = core.env.clock.monotonic();
      const attempts = batch.map(async (task) =>
        this.#count(task, await attempt(run, permits, task, isWhole && at === 0), run),
      );
      await allEnded(attempts);
      // The recovery of a whole mount or namespace throttles itself between its own steps.
      if (!run.isDry && !isWhole && at + batch.length < tasks.length)
        await run.throttle.pause(core.env.clock.monotonic() - begun);
      if (!run.isDry) await guard.confirm(durabilityDemands);
      at += batch.length;
    }
  }

  /** Audits a task before its write, because the job outlives its request. Rejects if no audit device accepts the line. */
  #audit({ path, to }: Task): Promise<void> {
    const { request, mount } = this.#origin;
    const body = {
      snapshot_id: this.order.snapshot_id,
      path: relativeTo(this.namespace, path),
      to: relativeTo(this.namespace, to),
    };
    return this.#core.audit.request({
      request: { ...request, body },
      caller: this.caller,
      mount,
      operation: 'recover',
      allowed: true,
      asked: { path: request.path },
    });
  }

  /** Adds a task's outcome to the report. A remark that another path stays unchanged is left out if that path has a task too. */
  #count(
    { path, to, kind }: Task,
    { result, reason = '', remarks = [] }: Outcome,
    { planned }: RecoveryRun,
  ): void {
    this.#progress.done += 1;
    if (result !== undefined) this.#report.item({ path, to, kind, result, reason });
    for (const remark of remarks)
      if (remark.effect === 'regains' || remark.path === to || !planned.has(remark.path))
        this.#report.remark(remark);
  }
}

/** Runs one task. A refusal becomes the task's outcome and the job continues, unless `isEssential` is set. */
async function attempt(
  run: RecoveryRun,
  permits: Permits,
  task: Task,
  isEssential: boolean,
): Promise<Outcome> {
  try {
    if (!(await permits.allow(task.permits))) {
      if (isEssential)
        throw run.caller.acl.reaches(relativeTo(run.request.namespace, mountRequestPath(task.target)))
          ? await permits.refusal(task.permits)
          : deniedByPolicy();
      return { result: 'refused', reason: 'permission denied' };
    }
    return await task.perform(run, permits);
  } catch (error) {
    if (isEssential || !(error instanceof Refusal) || error.status >= 500) throw error;
    return { result: 'refused', reason: withoutErrorList(error.message) };
  }
}
