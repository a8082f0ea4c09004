/**
 * Plans a recovery from a snapshot as a list of tasks, each of which recovers one item, mount or namespace. In a folder, each
 * difference between the snapshot and the live data gets a task, or is reported as left out with the reason why it `stays`. Paths
 * that the caller may not see are never named.
 */

import type { Recovery } from '@holdfast/api/recovery';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import type { Caller } from '../../../model/logical/context.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import { tenantOf } from '../../kernel/snapshots/counterparts.ts';
import type { Comparison } from './comparison.ts';
import type { Differences } from './differences.ts';
import { EXISTS, notInSnapshot } from './item.ts';
import { STAYS_DELETED } from './later-changes.ts';
import { mountPermit, namespacePermit, Permits } from './permits.ts';
import { Report } from './report.ts';
import { selectRecovery } from './selection.ts';
import type { Task } from './task.ts';

export type RecoveryRequest = Pick<Recovery, 'snapshot_id' | 'path' | 'to' | 'dry_run'> & {
  /** Undefined leaves it to the plan: only an item that the request names is overwritten. */
  readonly missing_only: boolean | undefined;
  readonly revive_credentials: boolean;
};

export type TaskPlan = {
  readonly tasks: readonly Task[];
  /** Whether the first task is an item, a mount or a namespace that all other tasks depend on. False for a folder. */
  readonly isWhole: boolean;
  readonly total: number;
  /** The differences that have no task. */
  readonly leftOut?: Report;
};

type PlanInput = {
  readonly order: RecoveryRequest;
  readonly caller: Caller;
  readonly namespace: Namespace | undefined;
};

export const TASKS_MAX = 200_000;

const HIDDEN = 'It has further differences, at paths that this token may neither read nor recover.';

/** Returns the tasks for a request. Anything larger than one item can be planned only by a dry run. */
export async function planRecovery(comparison: Comparison, input: PlanInput): Promise<TaskPlan> {
  const { path, to, dry_run } = input.order;
  const permits = new Permits(comparison.core, input.caller);
  const tenant = await tenantOf(comparison, input.namespace);
  if (tenant === undefined) throw notInSnapshot();
  const selected = await selectRecovery(comparison, tenant, path, to).catch(async (error: unknown) => {
    // The error would reveal what the snapshot contains.
    throw (await hasAnyAccess(input, permits)) ? error : deniedByPolicy();
  });
  if (selected.kind === 'item') return { tasks: [selected.task], isWhole: true, total: 1 };
  if (!dry_run)
    throw badRequest(
      'a folder, a mount or a namespace needs a dry run first: send dry_run=true, then its id as plan_id',
    );
  if (selected.kind === 'folder') return planFolder(comparison, input, permits, selected.differences);
  const tasks: Task[] = [];
  for await (const task of selected.tasks) {
    if (!(await permits.maySee(task.permits[0])))
      throw (await hasAnyAccess(input, permits)) ? await permits.refusal(task.permits) : deniedByPolicy();
    add(tasks, task);
  }
  return { tasks, isWhole: true, total: 0 };
}

async function planFolder(
  comparison: Comparison,
  input: PlanInput,
  permits: Permits,
  differences: Differences,
): Promise<TaskPlan> {
  const { order, namespace } = input;
  const [tasks, leftOut]: [Task[], Report] = [[], new Report(namespace)];
  let hasHidden = false;
  for await (const difference of differences) {
    if (difference === undefined) continue;
    const { path, kind, change, permit } = difference;
    const isShown = await permits.maySee(permit);
    const isExcluded = order.missing_only !== false && change !== 'deleted' && change !== 'created';
    const isRevoked = difference.isLogin && change === 'deleted' && !order.revive_credentials;
    const reason = isExcluded ? EXISTS : isRevoked ? STAYS_DELETED : undefined;
    const stays = reason === undefined ? difference.stays : ({ effect: 'kept', reason } as const);
    if (stays === undefined) {
      for await (const task of difference.tasks?.(comparison) ?? []) {
        if (isShown || (await permits.maySee(task.permits[0]))) add(tasks, task);
        else hasHidden = true;
      }
    } else if (isShown) leftOut.remark({ path, kind, ...stays });
    else hasHidden ||= stays.effect === 'unrecoverable';
  }
  const seesSome = tasks.length > 0 || leftOut.hasRemarks;
  if (!seesSome && !(await hasAnyAccess(input, permits))) throw deniedByPolicy();
  // Below a mount, the response would otherwise reveal which folders exist.
  const isMount = /^(?:auth\/)?[^/]+\/?$/.test(order.path);
  if (hasHidden && (seesSome || isMount || (await permits.maySee({ namespace, path: order.path }))))
    leftOut.remark({
      path: namespacePath(namespace) + order.path,
      kind: 'folder',
      effect: 'unrecoverable',
      reason: HIDDEN,
    });
  return { tasks, isWhole: false, total: 0, leftOut };
}

function add(tasks: Task[], task: Task): void {
  if (tasks.push(task) > TASKS_MAX)
    throw new Refusal(413, `one recovery takes at most ${TASKS_MAX} items: recover its folders one by one`);
}

/** Whether the caller has any access below the first segment of the path. */
async function hasAnyAccess({ order, caller, namespace }: PlanInput, permits: Permits): Promise<boolean> {
  const [first = ''] = /^(?:auth\/)?[^/]*/.exec(order.path) ?? [];
  return (
    caller.acl.reaches(`${first}/`) ||
    (await permits.maySee(mountPermit(namespace, splitTable(`${first}/`)))) ||
    permits.maySee(namespacePermit(namespace, first))
  );
}
