/**
 * One step of a recovery: an item, a mount, or a namespace without its mounts. A dry run builds the list of tasks that the
 * recovery runs.
 */

import type { RecoveryItem } from '@holdfast/api/recovery';
import type { Throttle, WriteLoad } from '../../../base/budget.ts';
import { deniedByPolicy } from '../../../base/refusal.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { Remark } from '../../../model/logical/recovery.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { Comparison } from './comparison.ts';
import type { LaterWrites } from './later-writes.ts';
import { type Permit, Permits } from './permits.ts';

/** The state that the tasks of one recovery or dry run share. */
export type RecoveryRun = Comparison & {
  readonly isDry: boolean;
  readonly isMissingOnly: boolean;
  /** See `RecoveryContext.revives`. */
  readonly revives: boolean;
  readonly caller: Caller;
  /** The request that started the recovery. */
  readonly request: Request;
  /** The paths that its tasks write, except for secrets. */
  readonly planned: ReadonlySet<string>;
  readonly throttle: Throttle;
  readonly writes: WriteLoad;
  readonly history: LaterWrites;
  /** Adds a note to the report. `path` is relative to the root namespace. */
  readonly note: (path: string, text: string) => void;
  /** Reports the number of storage entries that were copied, or in a dry run counted. */
  readonly advance: (entries: number) => void;
};

/**
 * The result of a task. `result` is absent for an item that the request excludes. The paths of `remarks` are relative to the root
 * namespace.
 */
export type Outcome = {
  readonly result?: RecoveryItem['result'];
  readonly reason?: string;
  readonly remarks?: readonly Required<Remark>[];
};

export type Task = {
  readonly kind: string;
  /** The source path. It and the destination `to` are relative to the root namespace. */
  readonly path: string;
  readonly to: string;
  /** The permissions that it needs. The first is that of `path`. */
  readonly permits: readonly [Permit, ...Permit[]];
  /** The mount that the task writes to. Its durability setting applies to the task's writes. */
  readonly target: MountEntry;
  /** The mounts in the snapshot for which the task needs the writes made after the snapshot. */
  readonly follows: readonly MountEntry[];
  /** Runs the task. After a Refusal, none of its data is visible to clients. */
  readonly perform: (run: RecoveryRun, permits: Permits) => Promise<Outcome>;
};

/** Checks the permissions again, at the start and the end of a long task. Throws Refusal 403 if the caller has lost them. */
export async function confirmPermits(
  { core, caller }: RecoveryRun,
  permits: Task['permits'],
): Promise<Permits> {
  const renewed = await Permits.renewed(core, caller);
  if (!(await renewed.allow(permits))) throw deniedByPolicy();
  return renewed;
}
