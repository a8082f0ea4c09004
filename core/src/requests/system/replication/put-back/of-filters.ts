/**
 * Put-back of the paths filters of performance replication. A lost change that would replicate more mounts is a conflict, because
 * replicated data cannot be recalled. `lost` is the filter in the stranded set, `here` this cluster's, and `merged` passes only
 * what both pass. `isKnown` means that this cluster has already seen the lost revision, and `untouched` that it has not changed
 * the filter since the failover. `restrictions` lists how the lost write takes access away.
 */

import { EMPTY, fromHex, text } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import {
  type LostRows,
  lostDocument,
  onlyRow,
  type PutBack,
  type PutBackContext,
  RESTRICTS,
} from '../../../../model/logical/lost-writes.ts';
import {
  mergeFilters,
  openFilter,
  sameRule,
  withNewMounts,
} from '../../../../model/mounts/merged-filters.ts';
import {
  FILTERS_PREFIX,
  filterKey,
  findFilter,
  type PathsFilter,
  resolveFilter,
  reviseFilter,
} from '../../../../model/mounts/paths-filter.ts';
import { isKnownFilter, noteLostFilter } from '../../../../replication/performance/filters/lost-filters.ts';

const WIDENS = 'it lets mounts pass that are withheld from this secondary';

const FILTERS_PATH = 'replication/performance/primary/paths-filter/';

export const PATHS_FILTERS: PutBack = {
  kind: 'paths-filter',
  pathOf: (key) => (key.startsWith(FILTERS_PREFIX) ? FILTERS_PATH + idOf(key) : undefined),
  async plan(at, rows) {
    const { tx, env, untouched } = at;
    const { here, lost, merged, isKnown } = await compared(at, rows);
    const isDeletion = lostFilterIn(rows) === undefined;
    const isInEffect = sameRule(lost, here) && (isKnown || sameRule(merged, here));
    const widens = !isInEffect && !sameRule(merged, lost);
    const isReady = isInEffect || (!widens && (untouched || !isKnown));
    return {
      action: isDeletion ? 'delete' : 'write',
      state: isInEffect && !isNarrowed(here) ? 'same' : isReady ? 'ready' : 'conflict',
      ...(widens && { danger: WIDENS }),
      async apply() {
        if (isDeletion) return tx.delete(filterKey(lost.id));
        await reviseFilter(tx, await resolveFilter(tx, lost.id, lost, paceOf(env), lost.paths));
      },
    };
  },
  async restrictions(at, rows) {
    const { here, lost, merged, isKnown } = await compared(at, rows);
    const isWithheld = isNarrowed(here) && isKnown;
    if (!isWithheld && sameRule(merged, here)) return [];
    const narrow = async () => {
      await noteLostFilter(at.tx, lost);
      await reviseFilter(at.tx, isWithheld ? { ...here, undecided: undefined } : merged);
    };
    // If neither holds, an operator who knew of the lost revision has changed the filter since.
    return [isWithheld || !isKnown ? { narrow } : RESTRICTS];
  },
};

/** Returns the filter in a lost write, or undefined for a deletion. */
export function lostFilterIn(rows: LostRows): PathsFilter | undefined {
  const lost = lostDocument<PathsFilter>(rows);
  return lost && withNewMounts(lost);
}

async function compared({ tx, env }: PutBackContext, rows: LostRows) {
  const id = idOf(onlyRow(rows)[0]);
  const lost = lostFilterIn(rows) ?? openFilter(id);
  const here = (await findFilter(tx, id)) ?? openFilter(id);
  const merged = await mergeFilters(tx, here, lost, paceOf(env));
  return { here, lost, merged, isKnown: await isKnownFilter(tx, lost) };
}

/**
 * Whether a filter is provisionally narrowed until an operator decides. A paused link alone does not count: the stranded set may
 * be older than the failover, so it must not end the pause.
 */
function isNarrowed(filter: PathsFilter): boolean {
  const { undecided } = filter;
  return undecided !== undefined && !(undecided.pause && sameRule(filter, undecided.previous));
}

function idOf(key: string): string {
  return text(fromHex(key.slice(FILTERS_PREFIX.length)) ?? EMPTY);
}
