/**
 * Expands the wildcard patterns among the KV paths that a token's policies grant into the folders and secrets that match them.
 * This needs permission to list the pattern's parent folder.
 */
import type { Json } from '../../api/call.ts';
import { isPattern } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import {
  type GrantedPath,
  grantedAt,
  grantedPaths,
  isFolder,
  kvPrefixes,
  literalPart,
} from '../secrets/granted-paths.ts';
import type { Mount } from '../secrets/mounts.ts';

/** Lists all names at an API path. Resolves to undefined if they cannot be listed. */
export type Lister = (path: string) => Promise<readonly string[] | undefined>;

/**
 * Returns the granted paths of a KV mount, with patterns expanded. A pattern is kept when its parent cannot be listed, or when
 * nothing matches it yet.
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
