/**
 * Derives from a token's ACL rules which folders and secrets of a KV engine it can use, without listing them. A pattern is a path
 * in which `ANY_SEGMENT` and `ANY_SUFFIX` stand for a rule's `+` and `*`. Pure.
 */
import type { Json } from '../../api/call.ts';
import { lackingText } from '../../api/denied.ts';
import { isPattern, patternText } from '../../api/granted-names.ts';
import { ANY_SEGMENT, ANY_SUFFIX, CHANGING, capabilitiesOn, grantsBelow, reaches } from '../../api/reach.ts';
import type { Match } from '../../api/use-search.ts';
import { folderRoute, secretRoute } from '../../route-paths.ts';
import type { Mount } from './mounts.ts';
import { leafOf, parentOf } from './path.ts';

type Kv = Pick<Mount, 'path' | 'version'>;

export type GrantedPath = {
  /** Below the mount. A folder ends with a slash, or is empty. It may be a pattern. */
  readonly path: string;
  readonly access: 'Read and write' | 'Read' | 'Write' | 'List' | 'Read metadata';
};

/** The most granted paths that `missingCapabilityText` suggests as alternatives. */
const PATHS_MAX = 5;

/** The first segments of the API of version 2. */
const VERSION_2_PARTS = [
  'config',
  'data',
  'delete',
  'destroy',
  'detailed-metadata',
  'metadata',
  'subkeys',
  'undelete',
];

/** Returns the API path prefixes for the data and the metadata of a mount's secrets. In KV version 1 both are the mount path. */
export function kvPrefixes({ path, version }: Kv): { readonly data: string; readonly metadata: string } {
  return version === 2
    ? { data: `${path}data/`, metadata: `${path}metadata/` }
    : { data: path, metadata: path };
}

/**
 * Returns the paths that the rules grant at or below `folder`, sorted. A folder with only list or metadata access is omitted if
 * it merely leads to other granted paths.
 */
export function grantedPaths(acl: Json, mount: Kv, folder = ''): readonly GrantedPath[] {
  const { data, metadata } = kvPrefixes(mount);
  const found = new Map<string, GrantedPath['access']>();
  for (const { path, capabilities } of grantsBelow(acl, data + folder)) {
    const access = accessOf(capabilities);
    const name = withoutWildLeaf(path.slice(data.length));
    if (access !== undefined && !path.endsWith('/') && !found.has(name)) found.set(name, access);
  }
  const usable = [...found.keys()];
  for (const { path, capabilities } of grantsBelow(acl, metadata + folder)) {
    const name = withoutWildLeaf(path.slice(metadata.length));
    const listed = isFolder(name) || name.endsWith(ANY_SUFFIX) ? name : `${name}/`;
    if (found.has(name) || usable.some((other) => other.startsWith(listed))) continue;
    if (capabilities.includes('list')) found.set(listed, 'List');
    else if (capabilities.includes('read') && !path.endsWith('/')) found.set(name, 'Read metadata');
  }
  return [...found].map(([path, access]) => ({ path, access })).sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The token's access to one folder, secret or pattern, after more specific rules. */
export function grantedAt(acl: Json, mount: Kv, path: string): GrantedPath | undefined {
  const { data, metadata } = kvPrefixes(mount);
  const access = accessOf(capabilitiesOn(acl, data + path + (isFolder(path) ? ANY_SUFFIX : '')));
  if (access !== undefined) return { path, access };
  const isListed =
    (isFolder(path) || isPattern(path)) && reaches(acl, { path: metadata + path, can: 'list' });
  if (isListed) return { path, access: 'List' };
  const isDescribed = reaches(acl, {
    path: metadata + path + (isFolder(path) ? ANY_SUFFIX : ''),
    can: 'read',
  });
  return isDescribed ? { path, access: 'Read metadata' } : undefined;
}

/**
 * Returns where a link to `path` should lead. It skips a folder that cannot be listed if the token's rules name only one path
 * below it.
 */
export function destinationOf(acl: Json, mount: Kv, path: string): string {
  if (!isFolder(path) || reaches(acl, { path: kvPrefixes(mount).metadata + path, can: 'list' })) return path;
  const [only, other] = new Set(grantedPaths(acl, mount, path).map((granted) => literalPart(granted.path)));
  return only !== undefined && other === undefined ? only : path;
}

/** Whether the page of a folder or secret has anything for the token. */
export function mayOpen(acl: Json, mount: Kv, path: string): boolean {
  const { data, metadata } = kvPrefixes(mount);
  return isFolder(path)
    ? reaches(acl, { path: metadata + path, can: 'list' }) || grantedPaths(acl, mount, path).length > 0
    : accessOf(capabilitiesOn(acl, data + path)) !== undefined ||
        reaches(acl, { path: metadata + path, can: 'read' });
}

/** Reports whether the token may open a search result, which does not include its engine's version. */
export function mayOpenMatch(acl: Json, { mount, path }: Match): boolean {
  return ([1, 2] as const).some((version) => mayOpen(acl, { path: mount, version }, path));
}

/** The topmost folder at or below `folder` in which the token can create a secret. */
export function creatableFolder(acl: Json, mount: Kv, folder: string): string | undefined {
  const { data } = kvPrefixes(mount);
  return [...grantsBelow(acl, data + folder)]
    .filter(({ capabilities }) => capabilities.includes('create'))
    .map(({ path }) => parentOf(literalPart(path.slice(data.length))))
    .sort()[0];
}

/**
 * Describes the capability that the token lacks on a secret, and where in the engine it has it. Undefined when its rules grant
 * it.
 */
export function missingCapabilityText(
  acl: Json,
  mount: Kv,
  path: string,
  capability: 'create' | 'read' | 'update',
): string | undefined {
  const { data } = kvPrefixes(mount);
  if (capabilitiesOn(acl, data + path).includes(capability)) return undefined;
  const own = [...grantsBelow(acl, data)]
    .filter(({ capabilities }) => capabilities.includes(capability))
    .map((grant) => mount.path + patternText(withoutWildLeaf(grant.path.slice(data.length))))
    // Omit granted folders that contain the path: a more specific rule overrides them here, so they are no alternative.
    .filter((granted) => !isFolder(granted) || !(mount.path + path).startsWith(granted));
  const grantedNames = [...new Set(own)].sort();
  const more = grantedNames.length > PATHS_MAX ? ', and more' : '';
  const hint =
    grantedNames.length > 0
      ? ` You can ${capability} secrets at ${grantedNames.slice(0, PATHS_MAX).join(', ')}${more}.`
      : '';
  return lackingText(patternText(data + path), capability) + hint;
}

/**
 * Returns the paths of the rules on a version 2 engine that were written for version 1, without `data/`, and so grant nothing.
 * They are relative to the mount, with wildcards as in the policy.
 */
export function version1Rules(acl: Json, mount: Kv): readonly string[] {
  if (mount.version === 1) return [];
  return [...grantsBelow(acl, mount.path)]
    .map(({ path }) => path.slice(mount.path.length))
    .filter((path) => {
      const [first = ''] = path.split('/');
      const fits = (part: string) =>
        isPattern(first) ? part.startsWith(first.slice(0, -1)) : part === first;
      return first !== '' && !VERSION_2_PARTS.some(fits);
    })
    .map(patternText)
    .sort();
}

/** Returns the folder before a pattern's first wildcard. */
export function literalPart(path: string): string {
  const segments = path.split('/');
  const wild = segments.findIndex(isPattern);
  return wild < 0 ? path : [...segments.slice(0, wild), ''].join('/');
}

export function kvRoute(mount: Kv, path: string): string {
  return isFolder(path) ? folderRoute(mount.path, path) : secretRoute(mount.path, path);
}

export function isFolder(path: string): boolean {
  return path === '' || path.endsWith('/');
}

function withoutWildLeaf(path: string): string {
  return [ANY_SUFFIX, ANY_SEGMENT].includes(leafOf(path)) ? path.slice(0, -1) : path;
}

function accessOf(capabilities: readonly string[]): GrantedPath['access'] | undefined {
  const writes = capabilities.some((name) => CHANGING.includes(name));
  if (capabilities.includes('read')) return writes ? 'Read and write' : 'Read';
  return writes ? 'Write' : undefined;
}
