/** The recoveries that the active node remembers. */

import { equalConstantTime, utf8 } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import type { Slot } from '../../../base/memory.ts';
import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { badRequest, permissionDenied, Refusal } from '../../../base/refusal.ts';
import { ownerOf, Shares } from '../../../base/shares.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { Core, SystemContext } from '../../kernel/core.ts';
import { type Origin, RecoveryJob } from './job.ts';
import { type Order, type Planned, TASKS_MAX } from './plan.ts';

export type Asker = {
  readonly core: Core;
  readonly caller: Caller;
  readonly namespace: Namespace | undefined;
};

/** By ID, oldest first. */
const JOBS: Slot<Map<string, RecoveryJob>> = { create: () => new Map() };

const KEPT_MAX = 256;
const RUNNING_MAX = 16;
/** Of all dry runs that wait for their recovery. */
const PLANNED_TASKS_MAX = TASKS_MAX;

export function askerOf({ core, caller, tx }: Pick<SystemContext, 'core' | 'caller' | 'tx'>): Asker {
  if (caller === undefined) throw permissionDenied();
  return { core, caller, namespace: tx.namespace };
}

/** Whether they are one token or entity, in one namespace. */
export function isSameAsker(a: Omit<Asker, 'core'>, b: Omit<Asker, 'core'>): boolean {
  const [one, other] = [a.caller.token, b.caller.token];
  const isSameEntity =
    one.entityId !== '' && one.entityId === other.entityId && sameNamespace(one.namespace, other.namespace);
  return (
    sameNamespace(a.namespace, b.namespace) &&
    (isSameEntity || equalConstantTime(utf8(a.caller.tokenText), utf8(b.caller.tokenText)))
  );
}

export function findJob(asker: Asker, id: string): RecoveryJob | undefined {
  const job = asker.core.memory.of(JOBS).get(id);
  return job && isSameAsker(job, asker) ? job : undefined;
}

/** Refusal 429 when the namespace has its share of running ones, 400 for a plan of something else. */
export function startJob(asker: Asker, order: Order, planId: string, origin: Origin): RecoveryJob {
  const { core, caller, namespace } = asker;
  const jobs = core.memory.of(JOBS);
  const shares = new Shares(RUNNING_MAX);
  for (const job of jobs.values()) if (job.state === 'running') shares.add(ownerOf(job.namespace));
  if (shares.available(ownerOf(namespace)) === 0)
    throw new Refusal(429, 'too many recoveries are running; try again');
  const plan = order.dry_run || planId === '' ? undefined : takePlan(findJob(asker, planId), order);
  forgetOldest(jobs);
  const job = new RecoveryJob(core, caller, namespace, order, plan, origin);
  jobs.set(job.id, job);
  return job;
}

function takePlan(dry: RecoveryJob | undefined, order: Order): Planned {
  const plan = dry?.plan;
  if (dry === undefined || plan === undefined || !sameJson(dry.order, { ...order, dry_run: true }))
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
