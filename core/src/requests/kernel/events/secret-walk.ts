/** Finds the secrets that policy paths may match, in short transactions. It authorizes nothing. */
import { type Pattern, parsePattern, reachesBelow } from '@holdfast/api/policy-pattern';
import { namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import type { CatchUpKind, MountEvent } from '../../../model/logical/mount-events.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { eachMount, eachMountInCluster } from '../../../model/mounts/walk.ts';
import { storeInNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Core } from '../core.ts';
import { covers } from './audience.ts';
import { PathIndex } from './path-index.ts';
import type { Interest } from './rights.ts';

export type Walk = Interest & {
  readonly kind: CatchUpKind;
  readonly engines: readonly string[];
  /** From the root namespace. */
  readonly patterns: readonly string[];
};

export type Page = { readonly mount: MountEntry; readonly events: readonly MountEvent[] };

/** Of the names in a mount. */
type Range = { readonly prefix: string; readonly isExact: boolean };

/** Secrets, or mounts that are passed over. */
const STEP_ITEMS_MAX = 64;

/** Each step is little work. One that has only passed over mounts gives undefined. */
export async function* secretPages(core: Core, walk: Walk): AsyncGenerator<Page | undefined> {
  const patterns = narrowed(walk).map(parsePattern);
  let mounts = 0;
  for await (const mount of mountsFor(core, walk, patterns)) {
    if (walk.engines.includes(mount.type) && covers(walk, mount.namespace))
      yield* pagesOf(core, mount, patterns, walk.kind);
    if (++mounts % STEP_ITEMS_MAX === 0) yield undefined;
  }
}

/** The paths that the filter names, if any. Never beyond the policy, or the time of the walk would tell of hidden secrets. */
function narrowed({ patterns, filter: { dataPaths }, namespaces, request }: Walk): readonly string[] {
  if (dataPaths === undefined || namespaces.length > 0 || dataPaths.some((path) => /[*+]/.test(path)))
    return patterns;
  const granted = new PathIndex<string>();
  for (const pattern of patterns) granted.add(pattern, pattern);
  return dataPaths
    .map((path) => namespacePath(request.namespace) + path)
    .filter((path) => {
      const matches = new Set<string>();
      granted.collect(path, matches);
      return matches.size > 0;
    });
}

/** The mount table is walked only if a pattern does not name its mount. */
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

async function* pagesOf(
  { store, env, backends }: Core,
  mount: MountEntry,
  patterns: readonly Pattern[],
  kind: CatchUpKind,
): AsyncGenerator<Page> {
  const read: Store['read'] = (work) => store.read((tx) => work(viewOf(tx, mountPrefix(mount))));
  const secrets = backendAt(backends, mount)?.events?.secretsOf?.(mount, read);
  if (secrets === undefined) return;
  for (const range of rangesBelow(mountRequestPath(mount) + secrets.folder, patterns)) {
    for (const area of secrets.areas) {
      for await (const keys of keysOf(read, area + range.prefix, range.isExact)) {
        const pace = paceOf(env);
        const events: MountEvent[] = [];
        for (const key of keys) {
          events.push(await secrets.eventOf(key.slice(area.length), kind));
          await pace();
        }
        yield { mount, events };
      }
    }
  }
}

/** A scan takes only a folder, and begins behind a key. */
async function* keysOf(
  read: Store['read'],
  prefix: string,
  isExact: boolean,
): AsyncGenerator<readonly string[]> {
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  if (prefix !== folder) yield (await read((view) => view.get(prefix))) ? [prefix] : [];
  for (let after = isExact ? undefined : prefix; after !== undefined; ) {
    const scanned = await read((view) => view.scan(folder, STEP_ITEMS_MAX, after));
    const keys = scanned.filter((key) => key.startsWith(prefix));
    yield keys;
    after = keys[STEP_ITEMS_MAX - 1];
  }
}

/** No two of them overlap. */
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
  for (const range of found)
    if (
      !ranges.some(({ prefix, isExact }) =>
        isExact ? range.prefix === prefix : range.prefix.startsWith(prefix),
      )
    )
      ranges.push(range);
  // The narrow ones come first, in case a wide one uses up the limit.
  return ranges.reverse();
}
