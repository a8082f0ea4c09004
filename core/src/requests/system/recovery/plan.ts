/** The tasks of a recovery. Each difference in a folder gets a task, or is named as left out. */

import type { Recovery } from '@holdfast/api/recovery';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import type { Caller } from '../../../model/logical/context.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import { tenantOf } from '../../kernel/snapshots/counterparts.ts';
import type { Comparison } from './comparison.ts';
import type { Differences } from './differences.ts';
import { EXISTS, notInSnapshot } from './item.ts';
import { mountPermit, namespacePermit, Permits } from './permits.ts';
import { Report } from './report.ts';
import { select } from './selection.ts';
import type { Task } from './task.ts';

export type Order = Required<Pick<Recovery, 'snapshot_id' | 'path' | 'to' | 'dry_run' | 'missing_only'>>;

export type Planned = {
  readonly tasks: readonly Task[];
  /** The others depend on the first task. */
  readonly isWhole: boolean;
  readonly total: number;
  /** Has the differences without a task. */
  readonly leftOut?: Report;
};

type Ordered = { readonly order: Order; readonly caller: Caller; readonly namespace: Namespace | undefined };

export const TASKS_MAX = 200_000;

const HIDDEN = 'It has further differences, at paths that this token may neither read nor recover.';

export async function planRecovery(comparison: Comparison, ordered: Ordered): Promise<Planned> {
  const { path, to, dry_run } = ordered.order;
  const permits = new Permits(comparison.core, ordered.caller);
  const tenant = await tenantOf(comparison, ordered.namespace);
  if (tenant === undefined) throw notInSnapshot();
  const selected = await select(comparison, tenant, path, to).catch(async (error: unknown) => {
    // The reason tells what the snapshot has.
    throw (await mayAsk(ordered, permits)) ? error : deniedByPolicy();
  });
  if (selected.kind === 'item') return { tasks: [selected.task], isWhole: true, total: 1 };
  if (!dry_run)
    throw badRequest(
      'a folder, a mount or a namespace needs a dry run first: send dry_run=true, then its id as plan_id',
    );
  if (selected.kind === 'folder') return planFolder(comparison, ordered, permits, selected.differences);
  const tasks: Task[] = [];
  for await (const task of selected.tasks) {
    if (!(await permits.show(task.permits[0])))
      throw (await mayAsk(ordered, permits)) ? await permits.refusal(task.permits) : deniedByPolicy();
    add(tasks, task);
  }
  return { tasks, isWhole: true, total: 0 };
}

async function planFolder(
  comparison: Comparison,
  ordered: Ordered,
  permits: Permits,
  differences: Differences,
): Promise<Planned> {
  const { order, namespace } = ordered;
  const [tasks, leftOut]: [Task[], Report] = [[], new Report(namespace)];
  let hasHidden = false;
  for await (const difference of differences) {
    if (difference === undefined) continue;
    const { path, kind, change, permit } = difference;
    const isShown = await permits.show(permit);
    const isExcluded = order.missing_only && change !== 'deleted' && change !== 'created';
    const stays = isExcluded ? ({ effect: 'kept', reason: EXISTS } as const) : difference.stays;
    if (stays === undefined) {
      for await (const task of difference.tasks?.(comparison) ?? []) {
        if (isShown || (await permits.show(task.permits[0]))) add(tasks, task);
        else hasHidden = true;
      }
    } else if (isShown) leftOut.remark({ path, kind, ...stays });
    else hasHidden ||= stays.effect === 'unrecoverable';
  }
  const seesSome = tasks.length > 0 || leftOut.hasRemarks;
  if (!seesSome && !(await mayAsk(ordered, permits))) throw deniedByPolicy();
  // Below a mount, the answer would otherwise tell which folders exist.
  const isMount = /^(?:auth\/)?[^/]+\/?$/.test(order.path);
  if (hasHidden && (seesSome || isMount || (await permits.show({ namespace, path: order.path }))))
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

/** Whether the caller has any business with the first segment of the path. */
async function mayAsk({ order, caller, namespace }: Ordered, permits: Permits): Promise<boolean> {
  const [first = ''] = /^(?:auth\/)?[^/]*/.exec(order.path) ?? [];
  return (
    caller.acl.reaches(`${first}/`) ||
    (await permits.show(mountPermit(namespace, splitTable(`${first}/`)))) ||
    permits.show(namespacePermit(namespace, first))
  );
}
