/**
 * The paths filters of performance secondaries. A mount "passes" a filter if it is replicated to that secondary, and is
 * "withheld" otherwise. Each filter is stored under the ID of an activation token, and outlasts that token.
 *
 * Invariants
 *   -    A filter changes in the same commit as the mount table. A shared mount passes exactly when `paths` says so.
 *   -    A namespace passes with its built-in mounts, which hold its policies and identities: whenever anything in it does.
 *   -    No change of the mount table lets a mount pass that did not pass before.
 *   -    Each write of a filter, and each move of a mount that changes it, gives it a new revision.
 */

import { toHex, utf8 } from '../../base/bytes.ts';
import { SECONDARIES_MAX } from '../../base/limits.ts';
import { BUILTIN_TYPES, builtinUuid } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { descend, eachDescendant } from '../namespaces/registry.ts';
import { SINGLETON_TYPES } from './catalog.ts';
import { stagedMounts } from './deletions.ts';
import { addRevision, nextRevision, revisionFrom } from './filter-revisions.ts';
import { type MountEntry, mountRequestPath, slotOf } from './mount.ts';
import { mountPath, quoted } from './mount-path.ts';
import {
  difference,
  includesMount,
  intersection,
  type MountSet,
  mountSet,
  sameMounts,
  withMount,
  withoutMount,
} from './mount-set.ts';
import { partMountCovering, sharedMountsIn, sharedMountsOf } from './part-search.ts';
import type { MountChange } from './table-shares.ts';

export type FilterRule = {
  readonly mode: 'allow' | 'deny';
  /** Request paths of whole mounts, and of namespaces with their descendants. */
  readonly paths: readonly string[];
};

/**
 * Marks a paused filter, whose secondary gets no data. `fork` is the WAL position at which a history was lost. A secondary whose
 * position is beyond it in that epoch needs no operator's decision.
 */
export type Pause = { readonly fork?: { readonly epochId: string; readonly index: number } };

/** Marks a filter that was narrowed or paused automatically, and awaits an operator's decision. */
export type Undecided = { readonly since: number; readonly previous: FilterRule; readonly pause?: Pause };

export type PathsFilter = FilterRule & {
  readonly id: string;
  /** The mounts that pass. */
  readonly mounts: MountSet;
  /** UUIDs of mounts that were disabled while they did not pass, oldest first. The WAL still names their keys. */
  readonly disabled: readonly string[];
  /** UUIDs of mounts that a move has taken off an allow list, oldest first. It only matters if that move is lost. */
  readonly movedOut?: readonly string[] | undefined;
  /** Absent in a filter that version 0.2.0 wrote. */
  readonly revision?: string | undefined;
  /** It was narrowed or paused without an operator at `since`, Unix time in ms, and no operator has written it since. */
  readonly undecided?: Undecided | undefined;
};

export const FILTERS_PREFIX = 'shared/core/performance/filters/';

export const FILTERS_MAX: number = 2 * SECONDARIES_MAX;
/** This many paths fit in one entry, together with their UUIDs. */
export const PATHS_MAX = 5000;
export const DISABLED_MAX = 1000;
/** The shared mounts that always pass. */
const SYSTEM_PATHS: readonly string[] = ['auth/token/', 'identity/', 'sys/'];

export function filterKey(id: string): string {
  return FILTERS_PREFIX + toHex(utf8(id));
}

export function findFilter(tx: ReadTx, id: string): Promise<PathsFilter | undefined> {
  return getFrozenJson<PathsFilter>(tx, filterKey(id));
}

/** Sorted by ID. */
export async function allFilters(tx: ReadTx): Promise<readonly PathsFilter[]> {
  const keys = await tx.scan(FILTERS_PREFIX, FILTERS_MAX);
  const filters = await Promise.all(keys.map((key) => getFrozenJson<PathsFilter>(tx, key)));
  return filters.flatMap((filter) => filter ?? []);
}

/**
 * Returns the filter's revision, a checksum that identifies this version of it. One without a stored revision gets that of its
 * rule.
 */
export function revisionOf({ revision, mode, paths }: PathsFilter): string {
  return revision ?? revisionFrom([mode, paths]);
}

/** Stores `filter` with a new revision. Throws the same refusals as `storeFilter`. */
export async function reviseFilter(tx: Tx, filter: PathsFilter): Promise<void> {
  await storeFilter(tx, await revised(tx, filter));
}

/** Stores `filter` as it is. Refusal 400 for too many paths or filters. */
export async function storeFilter(tx: Tx, filter: PathsFilter): Promise<void> {
  if (filter.paths.length > PATHS_MAX) throw badRequest(`a paths filter has at most ${PATHS_MAX} paths`);
  const keys = await tx.scan(FILTERS_PREFIX, FILTERS_MAX);
  if (keys.length === FILTERS_MAX && !keys.includes(filterKey(filter.id)))
    throw badRequest(`the limit of ${FILTERS_MAX} paths filters is reached; delete one that is not in use`);
  putJson(tx, filterKey(filter.id), filter);
}

/**
 * Builds the next filter of `id` from its current one and a new rule, by resolving the paths to mount UUIDs. Refusal 400 for a
 * path that is no mount, unless it is in `vacant` or in the current filter, so that the result of a read can always be written
 * back.
 */
export async function resolveFilter(
  tx: ReadTx,
  id: string,
  { mode, paths: given }: FilterRule,
  pace: Pace,
  vacant: readonly string[] = [],
): Promise<PathsFilter> {
  const paths = [...new Set(given.filter((path) => path !== '').map(mountPath))];
  const present = await findFilter(tx, id);
  const known = new Set([...vacant, ...(present?.paths ?? [])]);
  const byPath = await mountsByPath(tx, { mode, paths }, pace, known);
  // A mount that a restore or a put-back has brought back is filtered by its path again.
  const absent = await absentMounts(tx, present?.disabled ?? [], pace);
  // A mount that a recovery is still filling has no path yet, and a deny list would let it pass.
  const disabled = [...new Set([...absent, ...(await stagedMounts(tx))])];
  return {
    id,
    mode,
    paths,
    mounts: difference(byPath, mountSet('only', disabled)),
    disabled,
    movedOut: present?.movedOut,
  };
}

/** Those of `uuids` that no shared mount has. */
export async function absentMounts(
  tx: ReadTx,
  uuids: readonly string[],
  pace: Pace,
): Promise<readonly string[]> {
  const mounted = await sharedMountsIn(tx, mountSet('only', uuids), pace);
  const absent = new Set(uuids);
  for (const { uuid } of mounted) absent.delete(uuid);
  return [...absent];
}

/** The mounts that a rule lets pass. Refusal 400 for a path that is no mount, and not `known`. */
export async function mountsByPath(
  tx: ReadTx,
  { mode, paths }: FilterRule,
  pace: Pace,
  known: ReadonlySet<string> = new Set(paths),
): Promise<MountSet> {
  const uuids: string[] = [];
  for (const path of mode === 'allow' ? [...paths, ...SYSTEM_PATHS] : paths) {
    const { chain, rest } = await descend(tx, undefined, path);
    if (mode === 'allow')
      uuids.push(...chain.flatMap(({ id }) => BUILTIN_TYPES.map((type) => builtinUuid(type, id))));
    const namespace = rest === '' ? chain.at(-1) : undefined;
    if (namespace !== undefined) {
      for await (const mount of sharedMountsOf(tx, namespace, pace)) uuids.push(mount.uuid);
      for await (const below of eachDescendant(tx, namespace))
        for await (const mount of sharedMountsOf(tx, below, pace)) uuids.push(mount.uuid);
      continue;
    }
    const over = [await partMountCovering(tx, false, path), await partMountCovering(tx, true, path)];
    const mount = over.find((one) => one && mountRequestPath(one) === path);
    if (mount === undefined && !known.has(path)) throw badRequest(noMountText(path, over.find(Boolean)));
    if (mode === 'deny' && SINGLETON_TYPES.has(mount?.type ?? ''))
      throw badRequest(
        `${quoted(path)} is a system mount, which ${mount?.namespace ? 'goes with its namespace' : 'every secondary has'}: it cannot be filtered`,
      );
    if (mount?.local === false) uuids.push(mount.uuid);
    await pace();
  }
  return mountSet(mode === 'allow' ? 'only' : 'except', uuids);
}

/** Keeps every filter in step with a change of the mount table. */
export async function filtersFollowMount(tx: Tx, { before, after }: MountChange): Promise<void> {
  if (tx.isOutsideSet || (after ?? before)?.local || (before && after && slotOf(before) === slotOf(after)))
    return;
  for (const filter of await allFilters(tx)) {
    const next = after
      ? withMountAt(filter, after, before === undefined)
      : before && withMountRemoved(filter, before);
    if (next === undefined || next === filter) continue;
    putJson(tx, filterKey(filter.id), before && after ? await revised(tx, next) : next);
  }
}

/**
 * Withholds each mount that a filter's paths and its mount set disagree on. A secondary that is promoted by force during a
 * Merkle sync may have the filters of one moment and the mount table of another. A filter without a revision gets one.
 */
export async function narrowFilters(tx: Tx, pace: Pace): Promise<void> {
  for (const filter of await allFilters(tx)) {
    const byPath = await mountsByPath(tx, filter, pace);
    const mayPass = filter.mode === 'deny' ? filter.mounts : mountSet('except', filter.disabled);
    const mounts = intersection(byPath, mayPass);
    const revision = revisionOf(filter);
    await addRevision(tx, filter.id, revision);
    if (!sameMounts(mounts, filter.mounts) || revision !== filter.revision)
      putJson(tx, filterKey(filter.id), { ...filter, mounts, revision });
  }
}

/** Those of `paths` that name the mount, or a namespace around it. */
export function pathsOver(paths: readonly string[], mount: MountEntry): readonly string[] {
  const own = mountRequestPath(mount);
  return paths.filter((path) => path === own || mount.namespace?.path.startsWith(path));
}

async function revised(tx: Tx, filter: PathsFilter): Promise<PathsFilter> {
  return {
    ...filter,
    revision: await nextRevision(tx, filter.id, [filter.mode, filter.paths, filter.mounts]),
  };
}

/** Whether the paths of a rule let `mount` pass, whatever the filter's stored UUIDs say. */
export function passesByPath({ mode, paths }: FilterRule, mount: MountEntry): boolean {
  const isListed = pathsOver(paths, mount).length > 0;
  if (mode === 'deny') return !isListed;
  const builtinOf = SINGLETON_TYPES.has(mount.type) ? mount.namespace : undefined;
  return isListed || (builtinOf !== undefined && paths.some((path) => path.startsWith(builtinOf.path)));
}

/** Returns `filter` after `mount` was created or moved. A mount that was withheld stays withheld, so the paths may change. */
function withMountAt(filter: PathsFilter, mount: MountEntry, isNew: boolean): PathsFilter {
  const { uuid } = mount;
  const path = mountRequestPath(mount);
  const byPath = passesByPath(filter, mount);
  const mayPass = isNew ? !filter.disabled.includes(uuid) : includesMount(filter.mounts, uuid);
  const mounts = mayPass && byPath ? withMount(filter.mounts, uuid) : withoutMount(filter.mounts, uuid);
  if (filter.mode === 'allow' && !isNew && mayPass && !byPath)
    return { ...filter, mounts, movedOut: [...(filter.movedOut ?? []), uuid].slice(-DISABLED_MAX) };
  if (mayPass || !byPath) return sameMounts(mounts, filter.mounts) ? filter : { ...filter, mounts };
  const paths =
    filter.mode === 'deny' ? [...filter.paths, path] : filter.paths.filter((other) => other !== path);
  if (passesByPath({ mode: filter.mode, paths }, mount))
    throw badRequest(
      `the paths filter of a performance secondary withholds this mount, and allows the namespace of ${quoted(path)}: change the filter first`,
    );
  return { ...filter, paths, mounts };
}

/** Returns `filter` after a mount was disabled. Its path stays listed, for a mount that is created there again. */
function withMountRemoved(filter: PathsFilter, { uuid }: MountEntry): PathsFilter {
  const isAllowList = filter.mode === 'allow';
  if (includesMount(filter.mounts, uuid))
    return isAllowList ? { ...filter, mounts: withoutMount(filter.mounts, uuid) } : filter;
  const disabled = [...filter.disabled, uuid];
  const forgotten = disabled.length > DISABLED_MAX ? disabled.shift() : undefined;
  const mounts = forgotten === undefined || isAllowList ? filter.mounts : withMount(filter.mounts, forgotten);
  return { ...filter, mounts, disabled };
}

function noMountText(path: string, above: MountEntry | undefined): string {
  return above === undefined
    ? `there is no mount at ${quoted(path)}; a filter lists namespaces, and mounts such as "secret/" or "auth/userpass/"`
    : `${quoted(path)} is inside the mount ${quoted(mountRequestPath(above))}; only whole mounts can be filtered`;
}
