/** A restore keeps the present paths filters. They were resolved against another mount table than the restored one. */
import type { Store, Tx } from '../barrier/store.ts';
import type { Pace } from '../base/pace.ts';
import { SINGLETON_TYPES } from './catalog.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { complement, difference } from './mount-set.ts';
import { sharedMountsIn } from './part-search.ts';
import { allFilters, type PathsFilter, pathsOver, resolveFilter, storeFilter } from './paths-filter.ts';
import { mountByUuid } from './table.ts';

/** Resolves the filters in `tx` again. A mount that one of them withholds in `present` stays withheld, at whatever path. */
export async function resolveRestoredFilters(tx: Tx, present: Store, pace: Pace): Promise<void> {
  for (const filter of await allFilters(tx)) {
    const paths = await (filter.mode === 'deny'
      ? deniedPaths(tx, filter, pace)
      : allowedPaths(tx, present, filter, pace));
    await storeFilter(tx, await resolveFilter(tx, filter.id, { mode: filter.mode, paths }, pace));
  }
}

async function deniedPaths(tx: Tx, { paths, mounts }: PathsFilter, pace: Pace): Promise<readonly string[]> {
  const withheld = await sharedMountsIn(tx, complement(mounts), pace);
  const pathOf = (mount: MountEntry) =>
    mount.namespace && SINGLETON_TYPES.has(mount.type) ? mount.namespace.path : mountRequestPath(mount);
  return [...paths, ...withheld.filter((mount) => pathsOver(paths, mount).length === 0).map(pathOf)];
}

async function allowedPaths(
  tx: Tx,
  present: Store,
  filter: PathsFilter,
  pace: Pace,
): Promise<readonly string[]> {
  const paths = new Set(filter.paths);
  const byPath = await resolveFilter(tx, filter.id, filter, pace);
  for (const mount of await sharedMountsIn(tx, difference(byPath.mounts, filter.mounts), pace)) {
    const exists = (await present.read((now) => mountByUuid(now, mount, mount.uuid))) !== undefined;
    if (exists || filter.disabled.includes(mount.uuid))
      for (const path of pathsOver(filter.paths, mount)) paths.delete(path);
  }
  return [...paths];
}
