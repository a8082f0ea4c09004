/** The active node's in-memory list of running and recently finished recovery jobs. */

import { equalConstantTime, utf8 } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import type { Slot } from '../../../base/memory.ts';
import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { badRequest, permissionDenied, Refusal } from '../../../base/refusal.ts';
import { ownerOf, Shares } from '../../../base/shares.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { Core, SystemContext } from '../../kernel/core.ts';
import { type JobOrigin, RecoveryJob } from './job.ts';
import { type RecoveryRequest, TASKS_MAX, type TaskPlan } from './plan.ts';

/** The caller who starts a job or reads its status. */
export type JobOwner = {
  readonly core: Core;
  readonly caller: Caller;
  readonly namespace: Namespace | undefined;
};

/** By ID, oldest first. */
const JOBS: Slot<Map<string, RecoveryJob>> = { create: () => new Map() };

const KEPT_MAX = 256;
const RUNNING_MAX = 16;
/** Maximum number of tasks in all dry runs that wait for their recovery. */
const PLANNED_TASKS_MAX = TASKS_MAX;

/** Returns the owner for a request. Throws Refusal 403 if it has no caller. */
export function jobOwnerOf({ core, caller, tx }: Pick<SystemContext, 'core' | 'caller' | 'tx'>): JobOwner {
  if (caller === undefined) throw permissionDenied();
  return { core, caller, namespace: tx.namespace };
}

/** Whether two owners are the same token or entity, in the same namespace. */
export function isSameJobOwner(a: Omit<JobOwner, 'core'>, b: Omit<JobOwner, 'core'>): boolean {
  const [one, other] = [a.caller.token, b.caller.token];
  const isSameEntity =
    one.entityId !== '' && one.entityId === other.entityId && sameNamespace(one.namespace, other.namespace);
  return (
    sameNamespace(a.namespace, b.namespace) &&
    (isSameEntity || equalConstantTime(utf8(a.caller.tokenText), utf8(b.caller.tokenText)))
  );
}

/** Returns the job with this ID if it belongs to `owner`. */
export function findJob(owner: JobOwner, id: string): RecoveryJob | undefined {
  const job = owner.core.memory.of(JOBS).get(id);
  return job && isSameJobOwner(job, owner) ? job : undefined;
}

/**
 * Starts a job. Throws Refusal 429 if the namespace has used its share of running jobs, or 400 for the plan of a different
 * request.
 */
export function startJob(
  owner: JobOwner,
  request: RecoveryRequest,
  planId: string,
  origin: JobOrigin,
): RecoveryJob {
  const { core, caller, namespace } = owner;
  const jobs = core.memory.of(JOBS);
  const shares = new Shares(RUNNING_MAX);
  for (const job of jobs.values()) if (job.state === 'running') shares.add(ownerOf(job.namespace));
  if (shares.available(ownerOf(namespace)) === 0)
    throw new Refusal(429, 'too many recoveries are running; try again');
  const plan = request.dry_run || planId === '' ? undefined : takePlan(findJob(owner, planId), request);
  forgetOldest(jobs);
  const job = new RecoveryJob(core, caller, namespace, request, plan, origin);
  jobs.set(job.id, job);
  return job;
}

function takePlan(dry: RecoveryJob | undefined, request: RecoveryRequest): TaskPlan {
  const plan = dry?.plan;
  if (dry === undefined || plan === undefined || !sameJson(dry.order, { ...request, dry_run: true }))
    throw badRequest('plan_id names no finished, unused dry run of this request: repeat the dry run');
  dry.plan = undefined;
  return plan;
}

function forgetOldest(jobs: Map<string, RecoveryJob>): void {
  let tasks = 0;
  for (const [age, job] of [...jobs.values()].reverse().entries()) {
    tasks += job.plan?.tasks.length ?? 0;
    if (tasks > PLANNED_TASKS_MAX) job.plan = undefined;
    if (age >= KEPT_MAX && job.state !== 'running') jobs.delete(job.id);
  }
}
