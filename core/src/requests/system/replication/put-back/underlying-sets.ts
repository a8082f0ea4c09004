/**
 * Finds the stranded sets that underlie another one. The writes of a stranded set were made on top of some state of the data. If
 * a later restore or failover goes back to before that state, the mount moves and revocations that led to it end up in a second,
 * underlying set.
 */

import { restoreLinksAfter } from '../../../../replication/dr/restores.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { type StrandedSet, strandedKindOf } from '../../../../replication/skeleton/stranded/set.ts';
import type { Core } from '../../../kernel/core.ts';

/** The sets that may hold writes which preceded those of `set`; undefined when one of them has been dropped. */
export async function underlyingSets(
  core: Core,
  set: StrandedSet,
): Promise<readonly LocatedStrandedSet[] | undefined> {
  if (strandedKindOf(set) !== 'dr' || set.cause === 'damage') return [];
  const later = (await core.replication.surveyStranded()).sets.filter(
    ({ set: other }) => strandedKindOf(other) === 'dr' && other.cause !== 'damage' && isLater(other, set),
  );
  const links = await core.store.read((tx) => restoreLinksAfter(tx, set.from - 1));
  const undoing = links.filter(
    ({ restored }, at) =>
      restored.index < set.from - 1 &&
      // Each link records one restore: where the WAL `ended`, and the entry that it was `restored` to. They are newest first, so
      // this leaves out the restore that stranded the set, and all earlier ones.
      !links.slice(0, at + 1).some(({ ended }) => ended.hash === set.head.hash),
  );
  const ofLinks = undoing.map(({ ended }) => later.find((other) => other.set.head.hash === ended.hash));
  if (ofLinks.includes(undefined)) return undefined;
  return later.filter((other) => other.set.from < set.from || ofLinks.includes(other));
}

function isLater({ head }: StrandedSet, than: StrandedSet): boolean {
  return (head.epoch.counter - than.head.epoch.counter || head.index - than.head.index) > 0;
}
