/** When the engine next attends to each of its tasks. An index by time spares the job a look at every role. */

import { EMPTY } from '../../base/bytes.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';

/** The kind of duty, and the name of what it is about, such as a static role. That name may hold slashes. */
export type Task = `${string}/${string}`;

export type Plan = {
  /** ms since 1970. */
  readonly time: number;
  /** Of the attempts since the last good one. */
  readonly failures?: number;
  readonly error?: string;
};

export const AT_ONCE: Plan = { time: 0 };

export const PLANS = 'plan/';
/** No task has this name, which lacks a slash. */
export const LAST_CLAIM: string = `${PLANS}last-claim`;
export const DUE = 'due/';
const TIME_DIGITS = 15;

/** A local path. The mount's agenda is the primary's, so a performance secondary plans its searches here. */
export const SECONDARY_AGENDA = 'secondary/';

/** The view in which this cluster plans its own tasks. */
export function agendaOf(view: Tx, isWritable: boolean): Tx;
export function agendaOf(view: ReadTx, isWritable: boolean): ReadTx;
export function agendaOf(view: ReadTx, isWritable: boolean): ReadTx {
  return isWritable ? view : viewOf(view, SECONDARY_AGENDA);
}

export function getPlan(view: ReadTx, task: Task): Promise<Plan | undefined> {
  return getJson(view, PLANS + task);
}

/** Undefined takes the task off the agenda. */
export async function setPlan(view: Tx, task: Task, plan: Plan | undefined): Promise<void> {
  const before = await getPlan(view, task);
  if (before !== undefined) {
    view.delete(dueKey(before.time, task));
    view.delete(PLANS + task);
  }
  if (plan === undefined) return;
  putJson(view, PLANS + task, plan);
  view.put(dueKey(plan.time, task), EMPTY);
}

export async function dueTasks(view: ReadTx, now: number, limit: number): Promise<readonly Task[]> {
  const later = dueKey(now + 1, '');
  // Only `setPlan` writes these keys.
  return (await view.scan(DUE, limit))
    .filter((key) => key < later)
    .map((key) => key.slice(later.length) as Task);
}

function dueKey(time: number, task: string): string {
  return `${DUE}${String(Math.ceil(time)).padStart(TIME_DIGITS, '0')}/${task}`;
}
