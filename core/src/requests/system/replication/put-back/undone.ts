/**
 * The stranded set of a restore also holds the writes that the restore was meant to undo, and the server cannot tell which those
 * are. So a put-back of everything only adds missing data. Any other write must be chosen by its path, or by a prefix. A deletion
 * always needs its path.
 */

import { SINGLETON_TYPES } from '../../../../model/mounts/catalog.ts';
import type { StrandedSet } from '../../../../replication/skeleton/stranded/set.ts';
import type { LostWrite, WritePlan } from './plan.ts';

const DELETION = 'a restore undid this deletion, perhaps on purpose: name its path to repeat it';
const CHANGE = 'a restore undid this change, perhaps on purpose: name its path or a prefix to repeat it';

/** The kinds of item whose creation grants nothing, and changes nothing that exists. */
const DATA_KINDS = ['secret', 'certificate', 'key', 'namespace'];

/** Why a write that is otherwise ready is not put back unless it is named. Undefined if it is. */
export async function whyUndone(
  { cause }: StrandedSet,
  write: LostWrite,
  plan: WritePlan,
  hasPrefix: boolean,
): Promise<string | undefined> {
  if (cause !== 'restore' || plan.state !== 'ready' || plan.isPartial) return undefined;
  if (await deletes(write, plan)) return DELETION;
  return hasPrefix || addsData(write) ? undefined : CHANGE;
}

/** The rules word their reasons for a failover. In the set of a restore, the histories have parted at that restore. */
export function reasonIn({ cause }: Pick<StrandedSet, 'cause'>, reason: string): string {
  return cause === 'restore' ? reason.replace('since the failover', 'since the restore') : reason;
}

async function deletes({ how }: LostWrite, plan: WritePlan): Promise<boolean> {
  if (plan.action === 'delete' || plan.action === 'destroy') return true;
  if (how.kind !== 'secret' && how.kind !== 'key') return false;
  // A write may include a deletion: a secret that was deleted and written again, or the soft deletion of a key.
  return (await plan.restrictions()).some(
    ({ kind = how.kind, narrow }) => kind === 'secret' || (kind === 'key' && narrow === undefined),
  );
}

/** A lease only lets its secret be revoked, and a later secrets engine has nothing that the restore brought back. */
function addsData({ how, owner: { mount, isLost }, changes, item }: LostWrite): boolean {
  if (how.kind === 'lease') return true;
  if (isLost && mount.table === 'mounts' && !SINGLETON_TYPES.has(mount.type)) return true;
  return DATA_KINDS.includes(how.kind) && item === undefined && changes.every(({ was }) => was === '');
}
