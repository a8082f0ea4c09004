/** The warning that tells an operator which data a new primary's data will replace. */

import { paceOf } from '../../../base/pace.ts';
import { rfc3339 } from '../../../base/time.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { eachMountInCluster } from '../../../model/mounts/walk.ts';
import { compareHistories, type History } from '../../sync/lineage.ts';
import type { DrContext } from '../context.ts';
import { TEXT } from '../texts.ts';

/** Every cluster has these, so they are not worth a warning. */
const BUILT_IN: ReadonlySet<string> = new Set(['sys/', 'identity/', 'cubbyhole/', 'auth/token/']);
const NAMES_MAX = 8;

/**
 * Returns the warning for following a primary with the history `theirs`, or undefined if this cluster has no mounts of its own or
 * the primary has all its writes.
 */
export async function replacedDataWarning(dr: DrContext, theirs: History): Promise<string | undefined> {
  const { barrier } = dr.deps;
  const { ledger } = barrier;
  // During a partial sync, the writes that only this cluster had are in a stranded set already.
  if (ledger.repairing()) return undefined;
  const head = ledger.head();
  const relation = compareHistories({ epochs: ledger.epochs(), head }, theirs);
  const written = rfc3339(head.time);
  if (relation.shared > 0) {
    return head.index > relation.limit
      ? TEXT.replacesBranch(head.index - relation.limit, written)
      : undefined;
  }
  return allReplacedDataWarning(dr);
}

/** Returns the warning for data without a common history, or undefined if this cluster has no mounts of its own. */
export async function allReplacedDataWarning(dr: DrContext): Promise<string | undefined> {
  const { barrier } = dr.deps;
  const written = rfc3339(barrier.ledger.head().time);
  const names: string[] = [];
  for (const table of MOUNT_TABLES) {
    for await (const mount of eachMountInCluster(barrier, paceOf(dr.deps.env), table)) {
      if (!BUILT_IN.has(mountRequestPath(mount))) names.push(mountRequestPath(mount));
    }
  }
  return names.length === 0 ? undefined : TEXT.replacesAll(shortList(names), written);
}

function shortList(names: readonly string[]): string {
  const more = names.length - NAMES_MAX;
  return more > 0 ? `${names.slice(0, NAMES_MAX).join(', ')} and ${more} more` : names.join(', ');
}
