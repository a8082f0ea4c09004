/**
 * Lists the secrets and recently ended leases that a subscriber's policy paths may match, in short transactions (a walk). A
 * subscriber that reconnects gets a catch-up event for each, so that it refreshes its cache. The caller must still authorize each
 * one.
 */
import { type Pattern, parsePattern, reachesBelow } from '@holdfast/api/policy-pattern';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import type { CacheableSecrets, CatchUpKind, MountEvent } from '../../../model/logical/mount-events.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { eachMount, eachMountInCluster } from '../../../model/mounts/walk.ts';
import { storeInNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Core } from '../core.ts';
import { asksForLeases, covers } from './audience.ts';
import { type LeaseChange, leasePath } from './lease-events.ts';
import { PathIndex } from './path-index.ts';
import type { RecentChanges } from './recent-changes.ts';
import type { Interest } from './rights.ts';

export type Walk = Interest & {
  readonly kind: CatchUpKind;
  readonly engines: readonly string[];
  /** Path patterns, relative to the root namespace. */
  readonly patterns: readonly string[];
};

export type Page =
  | { readonly kind: 'secrets'; readonly mount: MountEntry; readonly items: readonly MountEvent[] }
  | {
      readonly kind: 'leases';
      readonly namespace: Namespace | undefined;
      readonly items: readonly LeaseChange[];
    };

/** A range of the secret names in a mount. */
type Range = { readonly prefix: string; readonly isExact: boolean };

/**
 * The part of a mount that a walk covers. `secrets` is the engine's description of its secrets: `folder` is their API path below
 * the mount, and `areas` are the storage prefixes that hold them.
 */
type Part = {
  readonly mount: MountEntry;
  readonly read: Store['read'];
  readonly secrets: CacheableSecrets;
  readonly ranges: readonly Range[];
};

/** A recently changed secret. `index` is that of its WAL entry. */
type Changed = { readonly part: Part; readonly name: string; readonly index: number };

/** Maximum number of secrets, or of skipped mounts, in one step. */
const STEP_ITEMS_MAX = 64;
/** Maximum number of recently changed secrets, which are sent first. */
const CHANGED_MAX = 1024;

/**
 * Yields pages of secrets, the latest changes first. Each step does little work. A step that has only skipped mounts yields
 * undefined.
 */
export async function* secretPages(
  core: Core,
  walk: Walk,
  recent: RecentChanges,
): AsyncGenerator<Page | undefined> {
  const changed: Changed[] = [];
  for await (const part of partsOf(core, walk)) {
    if (part === undefined) yield undefined;
    else await collectChanged(core, part, recent, changed);
  }
  changed.sort((a, b) => b.index - a.index).splice(CHANGED_MAX);
  for (const [part, some] of grouped(changed, (one) => one.part))
    yield pageOf(
      core,
      part,
      some.map(({ name }) => name),
      walk.kind,
    );
  if (asksForLeases(walk)) yield* leasePages(core, walk, recent);
  const sent = new Set(changed.map(({ part, name }) => part.mount.uuid + name));
  for await (const part of partsOf(core, walk)) {
    if (part === undefined) yield undefined;
    else
      for await (const names of namesOf(part))
        yield pageOf(
          core,
          part,
          names.filter((name) => !sent.has(part.mount.uuid + name)),
          walk.kind,
        );
  }
}

async function* partsOf(core: Core, walk: Walk): AsyncGenerator<Part | undefined> {
  const patterns = narrowed(walk).map(parsePattern);
  let mounts = 0;
  for await (const mount of mountsFor(core, walk, patterns)) {
    if (++mounts % STEP_ITEMS_MAX === 0) yield undefined;
    if (!walk.engines.includes(mount.type) || !covers(walk, mount.namespace)) continue;
    const read: Store['read'] = (work) => core.store.read((tx) => work(viewOf(tx, mountPrefix(mount))));
    const secrets = backendAt(core.backends, mount)?.events?.secretsOf?.(mount, read);
    if (secrets === undefined) continue;
    yield { mount, read, secrets, ranges: rangesBelow(mountRequestPath(mount) + secrets.folder, patterns) };
  }
}

async function collectChanged(
  { env }: Core,
  part: Part,
  recent: RecentChanges,
  into: Changed[],
): Promise<void> {
  const pace = paceOf(env);
  let seen = 0;
  for (const [key, index] of recent.writtenIn(mountPrefix(part.mount)) ?? []) {
    if (++seen % STEP_ITEMS_MAX === 0) await pace();
    const area = part.secrets.areas.find((one) => key.startsWith(one));
    const name = key.slice(area?.length);
    if (area !== undefined && isInRanges(name, part.ranges)) into.push({ part, name, index });
  }
}

async function* leasePages({ env }: Core, walk: Walk, recent: RecentChanges): AsyncGenerator<Page> {
  const pace = paceOf(env);
  const isGranted = matcherOf(narrowed(walk));
  const ended: LeaseChange[] = [];
  for (const lease of recent.endedLeases()) {
    if (isGranted(namespacePath(lease.namespace) + leasePath(lease)) && covers(walk, lease.namespace))
      ended.push(lease);
    await pace();
  }
  for (const [, items] of grouped(ended, ({ namespace }) => namespace?.id))
    yield { kind: 'leases', namespace: items[0]?.namespace, items };
}

/** Splits `items` into steps, and groups only within each step, so that the order is roughly kept. */
function* grouped<T, Key>(items: readonly T[], keyOf: (item: T) => Key): Generator<[Key, T[]]> {
  for (let from = 0; from < items.length; from += STEP_ITEMS_MAX)
    yield* Map.groupBy(items.slice(from, from + STEP_ITEMS_MAX), keyOf);
}

/**
 * Returns the patterns to walk: the paths that the subscriber's filter names, if any, or else those of its policies. The result
 * never goes beyond the policies, or the duration of the walk would reveal hidden secrets.
 */
function narrowed({ patterns, filter: { dataPaths }, namespaces, request }: Walk): readonly string[] {
  if (dataPaths === undefined || namespaces.length > 0 || dataPaths.some((path) => /[*+]/.test(path)))
    return patterns;
  return dataPaths.map((path) => namespacePath(request.namespace) + path).filter(matcherOf(patterns));
}

function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const index = new PathIndex<string>();
  for (const pattern of patterns) index.add(pattern, pattern);
  return (path) => {
    const matches = new Set<string>();
    index.collect(path, matches);
    return matches.size > 0;
  };
}

/** Yields the mounts that the patterns may match. The mount table is scanned only if a pattern does not name its mount. */
async function* mountsFor(
  { store, env }: Core,
  walk: Walk,
  patterns: readonly Pattern[],
): AsyncGenerator<MountEntry> {
  const pace = paceOf(env);
  const named = new Map<string | undefined, MountEntry | undefined>();
  for (const { text, firstWildcard } of patterns) {
    const folder = text.slice(0, text.lastIndexOf('/', firstWildcard) + 1);
    const mount = (await store.read((tx) => findMountInCluster(tx, folder)))?.mount;
    named.set(mount?.uuid, mount);
    await pace();
  }
  if (!named.has(undefined)) return yield* [...named.values()].flatMap((mount) => mount ?? []);
  for (const value of walk.engines) {
    const selection = { order: 'type', value } as const;
    yield* walk.namespaces.length > 0
      ? eachMountInCluster(store, pace, 'mounts', selection)
      : eachMount(storeInNamespace(store, walk.request.namespace), pace, 'mounts', selection);
  }
}

async function* namesOf({ ranges, secrets, read }: Part): AsyncGenerator<readonly string[]> {
  for (const range of ranges)
    for (const area of secrets.areas)
      for await (const keys of keysOf(read, area + range.prefix, range.isExact))
        yield keys.map((key) => key.slice(area.length));
}

async function pageOf(
  { env }: Core,
  { mount, secrets }: Part,
  names: readonly string[],
  kind: CatchUpKind,
): Promise<Page> {
  const pace = paceOf(env);
  const items: MountEvent[] = [];
  for (const name of names) {
    items.push(await secrets.eventOf(name, kind));
    await pace();
  }
  return { kind: 'secrets', mount, items };
}

/** Yields the keys with a prefix. A storage scan accepts only a folder, and begins after a key. */
async function* keysOf(
  read: Store['read'],
  prefix: string,
  isExact: boolean,
): AsyncGenerator<readonly string[]> {
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  if (prefix !== folder) yield (await read((view) => view.get(prefix))) ? [prefix] : [];
  for (let after = isExact ? undefined : prefix; after !== undefined;) {
    const scanned = await read((view) => view.scan(folder, STEP_ITEMS_MAX, after));
    const keys = scanned.filter((key) => key.startsWith(prefix));
    yield keys;
    after = keys[STEP_ITEMS_MAX - 1];
  }
}

/** Returns the ranges below `folder` that the patterns may match. They do not overlap. */
function rangesBelow(folder: string, patterns: readonly Pattern[]): readonly Range[] {
  const parts = folder.split('/').slice(0, -1);
  const ranges: Range[] = [];
  const found = patterns
    .filter((pattern) => reachesBelow(pattern, parts))
    .map(({ text, glob }) => {
      const rest = parsePattern(text.split('/').slice(parts.length).join('/'));
      return { prefix: rest.text.slice(0, rest.firstWildcard), isExact: !glob && rest.wildcards === 0 };
    })
    .sort((a, b) => a.prefix.length - b.prefix.length || Number(a.isExact) - Number(b.isExact));
  for (const range of found) if (!isInRanges(range.prefix, ranges)) ranges.push(range);
  // The narrow ones come first, in case a wide one uses up the limit.
  return ranges.reverse();
}

function isInRanges(name: string, ranges: readonly Range[]): boolean {
  return ranges.some(({ prefix, isExact }) => (isExact ? name === prefix : name.startsWith(prefix)));
}
