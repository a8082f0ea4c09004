/**
 * Merges paths filters after a failover or restore. A paths filter lists the paths that a performance secondary may (allow) or
 * may not (deny) receive, and stores the UUIDs that they resolved to. A mount "passes" if it is replicated, and is "withheld"
 * otherwise.
 *
 * The inputs may have been resolved against another mount table than the current one. The result passes no mount that they
 * withheld.
 */

import { foldersAbove } from '../../base/folders.ts';
import { sameJson } from '../../base/json.ts';
import type { Pace } from '../../base/pace.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { SINGLETON_TYPES } from './catalog.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import {
  ALL_MOUNTS,
  difference,
  includesMount,
  intersection,
  type MountSet,
  mountSet,
  union,
} from './mount-set.ts';
import { sharedMountsIn } from './part-search.ts';
import {
  absentMounts,
  DISABLED_MAX,
  type FilterRule,
  mountsByPath,
  PATHS_MAX,
  type PathsFilter,
  pathsOver,
  type Undecided,
} from './paths-filter.ts';

/** The filter that passes everything, which a secondary without a filter gets. */
export function openFilter(id: string): PathsFilter {
  return { id, mode: 'deny', paths: [], mounts: ALL_MOUNTS, disabled: [] };
}

export function isOpen({ mode, paths, disabled }: PathsFilter): boolean {
  return mode === 'deny' && paths.length === 0 && disabled.length === 0;
}

/**
 * Widens an allow filter that this cluster lost in a failover or restore, so that it also passes mounts that were created later.
 * The secondary may never have applied the filter, and may be serving such mounts at allowed paths. No operator has requested
 * their removal.
 */
export function withNewMounts(lost: PathsFilter): PathsFilter {
  const { mode, mounts, disabled, movedOut = [] } = lost;
  return mode === 'deny'
    ? lost
    : { ...lost, mounts: union(mounts, mountSet('except', [...disabled, ...movedOut])) };
}

/** Returns the `undecided` marker for a filter that was narrowed automatically at `since`. An existing marker is kept. */
export function undecidedFrom({ mode, paths, undecided }: PathsFilter, since: number): Undecided {
  return undecided ?? { since, previous: { mode, paths } };
}

export function sameRule(a: FilterRule, b: FilterRule): boolean {
  return a.mode === b.mode && sameJson(a.paths.toSorted(), b.paths.toSorted());
}

/**
 * Merges two filters. The result withholds every mount that either withholds by UUID, wherever it is mounted now, and every path
 * that either withholds, whatever is mounted there later.
 */
export async function mergeFilters(
  tx: ReadTx,
  here: PathsFilter,
  other: PathsFilter,
  pace: Pace,
): Promise<PathsFilter> {
  // A restore may bring back a mount that this table lacks, at another path.
  const named = other.mounts.kind === 'except' ? other.mounts.uuids : (other.movedOut ?? []);
  const absent = await absentMounts(
    tx,
    named.filter((uuid) => !includesMount(other.mounts, uuid)),
    pace,
  );
  const disabled = [...new Set([...here.disabled, ...other.disabled, ...absent])].slice(-DISABLED_MAX);
  const both = [here, other];
  let mayPass = ALL_MOUNTS;
  for (const filter of both)
    mayPass = intersection(mayPass, intersection(filter.mounts, await mountsByPath(tx, filter, pace)));
  const denied = both.flatMap(({ mode, paths }) => (mode === 'deny' ? paths : []));
  const [first, second = first] = both.filter(({ mode }) => mode === 'allow').map(({ paths }) => paths);
  const rule =
    first && second
      ? await allowList(tx, commonPaths(first, second), denied, mayPass, pace)
      : await denyList(tx, denied, mayPass, pace);
  const mounts = difference(await mountsByPath(tx, rule, pace), mountSet('only', disabled));
  return { id: here.id, ...rule, mounts, disabled, movedOut: here.movedOut };
}

async function denyList(
  tx: ReadTx,
  paths: readonly string[],
  mayPass: MountSet,
  pace: Pace,
): Promise<FilterRule> {
  const byPath = await mountsByPath(tx, { mode: 'deny', paths }, pace);
  const unlisted = await sharedMountsIn(tx, difference(byPath, mayPass), pace);
  return { mode: 'deny', paths: [...new Set([...paths, ...unlisted.map(withheldPath)])] };
}

/**
 * Builds an allow list of `paths` without the withheld mounts. An allow list cannot express exceptions, so a namespace that
 * contains one is replaced by its other mounts and child namespaces, up to PATHS_MAX.
 */
async function allowList(
  tx: ReadTx,
  paths: readonly string[],
  denied: readonly string[],
  mayPass: MountSet,
  pace: Pace,
): Promise<FilterRule> {
  const byPath = await mountsByPath(tx, { mode: 'allow', paths }, pace);
  const withheld = await sharedMountsIn(tx, difference(byPath, mayPass), pace);
  const exceptions = [...denied, ...withheld.map(withheldPath)];
  const isExcepted = within(exceptions);
  const above = new Set(exceptions.flatMap(prefixesOf));
  const split = paths.filter((path) => above.has(path));
  const others = (split.length === 0 ? [] : await sharedMountsIn(tx, byPath, pace))
    .filter((mount) => pathsOver(split, mount).length > 0)
    .map(
      (mount) =>
        prefixesOf(mount.namespace?.path ?? '').find((path) => !above.has(path)) ?? mountRequestPath(mount),
    );
  const listed = new Set([...paths.filter((path) => !above.has(path)), ...others]);
  return { mode: 'allow', paths: [...listed].filter((path) => !isExcepted(path)).slice(0, PATHS_MAX) };
}

function commonPaths(first: readonly string[], second: readonly string[]): readonly string[] {
  const kept = first.filter(within(second));
  const isKept = within(kept);
  return [...kept, ...second.filter(within(first)).filter((path) => !isKept(path))];
}

/** The path to list in order to withhold `mount`. A built-in mount can be withheld only with its whole namespace. */
function withheldPath(mount: MountEntry): string {
  return mount.namespace && SINGLETON_TYPES.has(mount.type) ? mount.namespace.path : mountRequestPath(mount);
}

/** A test for paths at or below one of `paths`. */
function within(paths: readonly string[]): (path: string) => boolean {
  const listed = new Set(paths);
  return (path) => prefixesOf(path).some((prefix) => listed.has(prefix));
}

function prefixesOf(path: string): readonly string[] {
  return foldersAbove(path).slice(1);
}
