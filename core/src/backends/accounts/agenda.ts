/** The agenda: when each background task of a mount is next due. It is indexed by time, so the job need not read every role. */

import { EMPTY } from '../../base/bytes.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';

/**
 * Identifies a task: its kind (such as `static` for a rotation), then the name of its subject, such as a static role. That name
 * may contain slashes.
 */
export type Task = `${string}/${string}`;

/** When a task is next due, and how its recent attempts went. */
export type Plan = {
  /** ms since 1970. */
  readonly time: number;
  /** The number of failed attempts since the last success. */
  readonly failures?: number;
  readonly error?: string;
};

/** The plan of a task that is due immediately. */
export const AT_ONCE: Plan = { time: 0 };

export const PLANS = 'plan/';
/**
 * The key under which the job stores when it last claimed due tasks. It cannot collide with a task, because task names contain a
 * slash.
 */
export const LAST_CLAIM: string = `${PLANS}last-claim`;
export const DUE = 'due/';
const TIME_DIGITS = 15;

/**
 * The local path under which a performance secondary schedules its searches for users whose leases were lost. The mount's own
 * agenda belongs to the primary.
 */
export const SECONDARY_AGENDA = 'secondary/';

/** Returns the storage view in which this cluster schedules its own tasks. */
export function agendaOf(view: Tx, isWritable: boolean): Tx;
export function agendaOf(view: ReadTx, isWritable: boolean): ReadTx;
export function agendaOf(view: ReadTx, isWritable: boolean): ReadTx {
  return isWritable ? view : viewOf(view, SECONDARY_AGENDA);
}

export function getPlan(view: ReadTx, task: Task): Promise<Plan | undefined> {
  return getJson(view, PLANS + task);
}

/** Schedules a task. An undefined plan removes it from the agenda. */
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
