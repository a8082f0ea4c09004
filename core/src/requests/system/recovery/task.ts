/** One step of a recovery: an item, a mount, or a namespace without its mounts. A dry run makes the list that the recovery runs. */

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

export type Run = Comparison & {
  readonly isDry: boolean;
  readonly isMissingOnly: boolean;
  readonly caller: Caller;
  /** The one that started it. */
  readonly request: Request;
  /** The paths that its tasks write, but for secrets. */
  readonly planned: ReadonlySet<string>;
  readonly throttle: Throttle;
  readonly writes: WriteLoad;
  readonly history: LaterWrites;
  /** `path` counts from the root namespace. */
  readonly note: (path: string, text: string) => void;
  /** Hears of the storage entries that were copied, or in a dry run counted. */
  readonly advance: (entries: number) => void;
};

/** `result` is absent for an item that the order excludes. The paths of `remarks` count from the root namespace. */
export type Outcome = {
  readonly result?: RecoveryItem['result'];
  readonly reason?: string;
  readonly remarks?: readonly Required<Remark>[];
};

export type Task = {
  readonly kind: string;
  /** From the root namespace. */
  readonly path: string;
  readonly to: string;
  /** The first is that of `path`. */
  readonly permits: readonly [Permit, ...Permit[]];
  /** The mount that it writes, whose durability counts. */
  readonly target: MountEntry;
  /** The mounts of the snapshot whose later writes it needs. */
  readonly follows: readonly MountEntry[];
  /** A Refusal means that nothing of it serves. */
  readonly perform: (run: Run, permits: Permits) => Promise<Outcome>;
};

/** For the start and the end of a long task. Refusal 403 when the caller has lost the right to it. */
export async function confirmPermits({ core, caller }: Run, permits: Task['permits']): Promise<Permits> {
  const renewed = await Permits.renewed(core, caller);
  if (!(await renewed.allow(permits))) throw deniedByPolicy();
  return renewed;
}
