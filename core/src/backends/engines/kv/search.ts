/**
 * Finds secrets by name in all kv mounts. It reads only storage keys, in short transactions of their own, so concurrent writes
 * restart nothing. One call does bounded work and returns the position at which the next continues.
 */

import { mapPaced, type Pace, paceOf } from '../../../base/pace.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import { findMount, mountAt, mountsAfter } from '../../../model/mounts/table.ts';
import type { Acl } from '../../../model/policy/acl.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import { areasOf } from '../kv-v2/secrets.ts';
import { folderAccess, LAST_CHARACTER, namedBy } from './listable.ts';

/** The last storage key that was examined. The caller may not be allowed to know it. */
export type SearchPosition = { readonly mount: string; readonly key: string };

export type Search = {
  readonly acl: Acl;
  readonly query: string;
  /** A mount or folder with its slash; '' for everywhere. */
  readonly below: string;
  readonly limit: number;
  readonly after: SearchPosition | undefined;
};

export type Match = { readonly mount: string; readonly path: string };
export type Found = { readonly matches: readonly Match[]; readonly next: SearchPosition | undefined };

const PAGE_KEYS = 256;
/** The maximum number of pages and mounts in one call. */
const STEPS_MAX = 200;

/**
 * Returns up to `limit` secrets whose names match the query, from the folders that the caller may list. `next` is the position at
 * which to continue, or undefined at the end.
 */
export async function searchSecrets(search: Search, external: ExternalContext): Promise<Found> {
  const fits = matcherOf(search.query);
  const matches: Match[] = [];
  let steps = 0;
  for await (const { mount, names, last } of pagesOf(search, external, paceOf(external.env))) {
    if (external.signal.aborted) throw external.signal.reason;
    for (const { path, key } of names) {
      if (fits(mount, path) && matches.push({ mount, path }) === search.limit)
        return { matches, next: { mount, key } };
    }
    if (++steps === STEPS_MAX) return { matches, next: { mount, key: last } };
  }
  return { matches, next: undefined };
}

/**
 * Builds a matcher that requires every word. Only a word with a slash is matched against the mount too: "secret" would match all
 * of `secret/`.
 */
function matcherOf(query: string): (mount: string, path: string) => boolean {
  const folded = (text: string) => text.normalize('NFC').toLowerCase();
  // Users type `stripe*`. A word matches anywhere in a name, so a star only separates words.
  const words = folded(query)
    .trim()
    .split(/[\s*]+/);
  return (mount, path) => {
    const name = folded(path);
    return words.every((word) => (word.includes('/') ? folded(mount) + name : name).includes(word));
  };
}

type Page = {
  readonly mount: string;
  readonly names: readonly { readonly path: string; readonly key: string }[];
  readonly last: string;
};

async function* pagesOf(search: Search, external: ExternalContext, pace: Pace): AsyncGenerator<Page> {
  const { acl, below, after } = search;
  const named = namedBy(acl);
  const mayList = (path: string) =>
    acl.decide({ operation: 'list', path, body: {}, wrapTtlMs: undefined }).allowed;
  for await (const mount of mountsOf(search, external)) {
    const typed = below.slice(mount.path.length);
    const accessTo = folderAccess(mayList, mount, { named, typed });
    let last = after?.mount === mount.path ? after.key : '';
    for (const area of acl.reaches(mount.path) ? areasOf(mount) : []) {
      const prefix = area + typed;
      for (let more = compareKeys(last, prefix + LAST_CHARACTER) < 0; more; await pace()) {
        const keys = await external.readAll((tx) =>
          viewOf(tx, mountPrefix(mount)).scan(prefix, PAGE_KEYS, last),
        );
        const seen = await mapPaced(keys, pace, (key) => ({
          key,
          path: key.slice(area.length),
          ...accessTo(key.slice(area.length)),
        }));
        const end = seen.at(-1);
        if (end === undefined) break;
        const behind = end.access === 'closed' ? area + end.folder + LAST_CHARACTER : '';
        last = compareKeys(behind, end.key) > 0 ? behind : end.key;
        more = keys.length === PAGE_KEYS;
        yield { mount: mount.path, names: seen.filter(({ access }) => access === 'listable'), last };
      }
    }
    yield { mount: mount.path, names: [], last: LAST_CHARACTER };
    await pace();
  }
}

/** The one mount that `below` lies in, or else all that lie below it. */
async function* mountsOf({ below, after }: Search, { readAll }: ExternalContext): AsyncGenerator<MountEntry> {
  const around = below === '' ? undefined : (await readAll((tx) => findMount(tx, below)))?.mount;
  const first = around ?? (after && (await readAll((tx) => mountAt(tx, 'mounts', after.mount))));
  if (first?.type === 'kv') yield first;
  for (let path = after?.mount ?? below; around === undefined;) {
    const [mount] = await readAll((tx) => mountsAfter(tx, 'mounts', { order: 'type', value: 'kv' }, path, 1));
    if (!mount?.path.startsWith(below)) return;
    yield mount;
    path = mount.path;
  }
}
