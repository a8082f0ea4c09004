/** Lists the secrets, roles and keys that the session's token can use in the current namespace. */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { useEffect, useState } from 'react';
import { callPath, type Json } from '../../api/call.ts';
import { encodePath } from '../../api/endpoint-request.ts';
import { grantedNames, isPattern } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { list } from '../../cluster/json-fields.ts';
import { collectionsOf } from '../secrets/collections.ts';
import {
  type GrantedPath,
  grantedAt,
  grantedPaths,
  isFolder,
  kvPrefixes,
  literalPart,
} from '../secrets/granted-paths.ts';
import { type Mount, parseMounts } from '../secrets/mounts.ts';
import { engineItems, type GrantedItem, grantedItems, kvItem } from './granted-items.ts';

/**
 * The limits for expanding wildcard patterns: list requests, and names in one list. Beyond them, a pattern stays one row that
 * leads to the engine's list.
 */
const LISTS_MAX = 30;
const NAMES_MAX = 100;

export function useGranted(acl: Json) {
  const { answer, error, loading } = useRead(sysInternalUiMounts);
  const [items, setItems] = useState<readonly GrantedItem[]>();
  useEffect(() => {
    if (loading) return;
    const abort = new AbortController();
    const lister = boundedLister(abort.signal);
    const engines = parseMounts(answer?.data['secret']);
    // Patterns are not expanded for auth methods, so that an administrator of a method does not get a card for each of its users.
    const logins = parseMounts(answer?.data['auth']).flatMap((method) =>
      grantedItems(acl, { ...method, path: `auth/${method.path}` }),
    );
    void Promise.all(engines.map((mount) => itemsOf(acl, mount, lister))).then((found) => {
      if (abort.signal.aborted) return;
      const named = found.flat();
      setItems([
        ...(named.length > 0 ? named : engines.flatMap((mount) => engineItems(acl, mount))),
        ...logins,
      ]);
    });
    return () => abort.abort();
  }, [acl, answer, loading]);
  return { items, error };
}

async function itemsOf(acl: Json, mount: Mount, lister: Lister): Promise<readonly GrantedItem[]> {
  if (mount.type === 'kv')
    return (await expandedPaths(acl, mount, lister)).map((granted) => kvItem(mount, granted));
  const lists = collectionsOf(mount, acl)
    .filter(
      ({ path, uses, isNested }) =>
        reaches(acl, { path, can: 'list' }) && grantedNames(acl, uses, isNested).some(isPattern),
    )
    .map(async ({ path }) => {
      const names = await lister(path);
      return names === undefined || names.some((name) => name.endsWith('/')) ? [] : [[path, names] as const];
    });
  return grantedItems(acl, mount, new Map((await Promise.all(lists)).flat()));
}

function boundedLister(signal: AbortSignal): Lister {
  const lists = new Map<string, ReturnType<Lister>>();
  return async (path) => {
    if (!lists.has(path) && lists.size < LISTS_MAX) lists.set(path, allNames(path, signal));
    return lists.get(path);
  };
}

/** Lists the names in a folder. Undefined if there are more than `NAMES_MAX`, or the request fails. */
async function allNames(folder: string, signal: AbortSignal): Promise<readonly string[] | undefined> {
  const path = `${encodePath(folder)}?list=true&limit=${NAMES_MAX + 1}`;
  try {
    const { data } = await callPath({ method: 'GET', path, body: undefined, contentType: '' }, { signal });
    const names = list(data['keys']).map(String);
    return names.length > NAMES_MAX ? undefined : names;
  } catch (error) {
    return hasStatus(error, 404) ? [] : undefined;
  }
}

/** Lists all names at an API path. Resolves to undefined if they cannot be listed. */
type Lister = (path: string) => Promise<readonly string[] | undefined>;

/**
 * Expands the wildcard patterns among the KV paths that a token's policies grant into the folders and secrets that match them. This
 * needs permission to list the pattern's parent folder. Returns the granted paths of a KV mount, with patterns expanded. A pattern
 * is kept when its parent cannot be listed, or when nothing matches it yet.
 */
export async function expandedPaths(
  acl: Json,
  mount: Mount,
  listNames: Lister,
): Promise<readonly GrantedPath[]> {
  const { metadata } = kvPrefixes(mount);
  const namesIn: Lister = async (folder) =>
    reaches(acl, { path: metadata + folder, can: 'list' }) ? listNames(metadata + folder) : undefined;

  /** Whether a match should be dropped because nothing exists there. A path that the token can write to is always kept. */
  const isMissing = async ({ path, access }: GrantedPath): Promise<boolean> => {
    if (access === 'Write' || access === 'Read and write') return false;
    const folder = path.slice(0, path.lastIndexOf('/') + 1);
    const names = await namesIn(folder);
    return isFolder(path) ? names?.length === 0 : names?.includes(path.slice(folder.length)) === false;
  };

  const expand = async (granted: GrantedPath): Promise<readonly GrantedPath[]> => {
    if (!isPattern(granted.path)) return (await isMissing(granted)) ? [] : [granted];
    const parent = literalPart(granted.path);
    const names = await namesIn(parent);
    if (names === undefined) return [granted];
    const [wild = '', ...rest] = granted.path.slice(parent.length).split('/');
    const matches = names
      .filter((name) => name.startsWith(wild.slice(0, -1)) && !isPattern(name))
      .filter((name) => rest.length === 0 || isFolder(name))
      .flatMap((name) => grantedAt(acl, mount, parent + name + rest.join('/')) ?? []);
    return (await Promise.all(matches.map(expand))).flat();
  };

  const found = await Promise.all(
    grantedPaths(acl, mount).map(async (granted) => {
      const matches = isPattern(granted.path) ? await expand(granted) : [];
      return matches.length > 0 ? matches : [granted];
    }),
  );
  return [...new Map(found.flat().map((granted) => [granted.path, granted])).values()];
}
