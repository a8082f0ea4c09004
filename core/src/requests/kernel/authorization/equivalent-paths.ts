/**
 * Paths that perform the same operation as other paths. A policy grants each path separately, as in Vault, but a `deny` applies
 * to all equivalent paths.
 */
import type { Endpoint } from '@holdfast/api';
import { CATALOG_KINDS } from '../../../model/mounts/external-plugins.ts';
import type { AccessPath, EquivalentPath } from '../../../model/policy/acl.ts';

const DR = 'sys/replication/dr';

/**
 * Aliases of a path and of everything below it, each with its main path. A denial of the main path applies to both. A denial of
 * the alias applies to the main path if it names an item; otherwise it only closes the alias.
 */
export const PATH_ALIASES: readonly (readonly [second: string, main: string])[] = [
  ['sys/policy', 'sys/policies/acl'],
  ['sys/renew', 'sys/leases/renew'],
  ['sys/revoke', 'sys/leases/revoke'],
  ['sys/revoke-prefix', 'sys/leases/revoke-prefix'],
  ['sys/revoke-force', 'sys/leases/revoke-force'],
  ['sys/mounts/auth', 'sys/auth'],
  ['sys/generate-root-token', 'sys/generate-root'],
  ['sys/rotate/root', 'sys/rekey'],
  ['sys/rotate/recovery/backup', 'sys/rekey/recovery-key-backup'],
  ['sys/rotate/recovery', 'sys/rekey-recovery-key'],
  ['sys/rotate/keyring', 'sys/rotate'],
  ['sys/storage/raft/snapshot-auto/config', `${DR}/backup/config`],
  [`${DR}/reindex`, 'sys/replication/reindex'],
  [`${DR}/secondary/stranded`, `${DR}/stranded`],
  ...['performance/primary/mount-filter', 'primary/mount-filter', 'primary/paths-filter'].map(
    (second) => [`sys/replication/${second}`, 'sys/replication/performance/primary/paths-filter'] as const,
  ),
  ['identity/alias', 'identity/entity-alias'],
  ['identity/persona', 'identity/entity-alias'],
];

/** Path aliases below a mount, by backend. */
const PATH_ALIASES_BY_BACKEND: Readonly<Record<string, typeof PATH_ALIASES>> = {
  'aws-auth': ['', 'tidy/', 'config/tidy/'].flatMap((folder) => [
    [`${folder}identity-whitelist`, `${folder}identity-accesslist`],
    [`${folder}roletag-blacklist`, `${folder}roletag-denylist`],
  ]),
};

/** Operations that perform other operations. `{field}` is a name in the body. */
export const IMPLIED_OPERATIONS: ReadonlyMap<string, readonly string[]> = new Map([
  [`${DR}/failover`, [`${DR}/secondary/promote`]],
  [`${DR}/switchover`, [`${DR}/secondary/promote`, `${DR}/primary/demote`]],
  [`${DR}/follow`, [`${DR}/secondary/update-primary`, `${DR}/primary/demote`]],
  [
    `${DR}/failback`,
    [
      `${DR}/secondary/update-primary`,
      `${DR}/secondary/promote`,
      `${DR}/primary/demote`,
      `${DR}/switchover`,
      `${DR}/follow`,
    ],
  ],
  [`${DR}/primary/rejoin-token`, [`${DR}/primary/secondary-token`]],
  [
    'sys/replication/performance/primary/rejoin-token',
    ['sys/replication/performance/primary/secondary-token'],
  ],
  [`${DR}/secondary/reindex`, [`${DR}/reindex`, 'sys/replication/reindex']],
  ['sys/replication/reindex', [`${DR}/reindex`]],
  [`${DR}/secondary/recover`, ['sys/replication/recover']],
  [`${DR}/secondary/merkle-check`, ['sys/replication/merkle-check']],
  [`${DR}/backup/restore`, ['sys/storage/raft/snapshot-force']],
  ['sys/storage/raft/snapshot-convert', ['sys/storage/raft/snapshot-force']],
  ['sys/leases/renew', ['sys/leases/renew/{lease_id}']],
  ['sys/leases/revoke', ['sys/leases/revoke/{lease_id}']],
  ['identity/entity', ['identity/entity/name/{name}', 'identity/entity/id/{id}']],
  ['identity/group', ['identity/group/name/{name}', 'identity/group/id/{id}']],
  ['identity/lookup/entity', ['identity/entity/name/{name}', 'identity/entity/id/{id}']],
  ['identity/lookup/group', ['identity/group/name/{name}', 'identity/group/id/{id}']],
  ['identity/entity-alias', ['identity/entity-alias/id/{id}']],
  ['identity/group-alias', ['identity/group-alias/id/{id}']],
]);

const NONE: readonly EquivalentPath[] = [];

/**
 * Returns the paths whose denial also denies this request. `nameIn` returns the name in a field of the body, or ''. A result's
 * `literalMin` is how many characters of it a deny rule must match literally, before any wildcard. `spelling` normalizes the case
 * of a rule's segments.
 */
export function equivalentPaths(
  endpoint: Endpoint,
  own: Pick<AccessPath, 'path' | 'spelling'>,
  nameIn: (field: string) => string,
): readonly EquivalentPath[] {
  const { backend } = endpoint;
  if (backend === 'aws') return otherAwsPath(own);
  if (backend === 'transit' && endpoint.path === 'restore') return namedRestore(own.path, nameIn('name'));
  if (backend === 'sys' && endpoint.path === 'plugins/catalog/{type}') return typedPluginPaths(own.path);
  const aliases =
    backend === 'sys' || backend === 'identity' ? PATH_ALIASES : pathAliasesOf(endpoint, own.path);
  if (aliases === undefined) return NONE;
  const found: EquivalentPath[] = [];
  let mainPath = own.path;
  for (const [second, main] of aliases) {
    if (isAtOrBelow(own.path, second)) {
      found.push({ ...renamed(own, second, main), literalMin: 0 });
      mainPath = main + own.path.slice(second.length);
    } else if (own.path.startsWith(`${main}/`)) {
      found.push({ ...renamed(own, main, second), literalMin: second.length + 2 });
    }
  }
  for (const performed of IMPLIED_OPERATIONS.get(mainPath) ?? []) {
    const [folder = '', field] = performed.split(/[{}]/);
    const name = field === undefined ? '' : nameIn(field);
    if (field === undefined || name !== '') found.push(named(folder, name, backend === 'identity'));
  }
  return found;
}

/** `creds/{name}` and `sts/{name}` generate the same credentials. A denial that names no role closes only its own path. */
function otherAwsPath({ path, spelling }: Pick<AccessPath, 'path' | 'spelling'>): readonly EquivalentPath[] {
  const [, mount, folder, name] = /^(.+\/)(creds|sts)\/([^/]+)$/.exec(path) ?? [];
  const other = `${mount}${folder === 'sts' ? 'creds' : 'sts'}/`;
  return name === undefined ? NONE : [{ path: other + name, spelling, literalMin: other.length + 1 }];
}

/** Returns the typed catalog paths for a plugin registration without a type, which may turn out to have any type. */
function typedPluginPaths(path: string): readonly EquivalentPath[] {
  const [, , , name = ''] = path.split('/');
  if (CATALOG_KINDS.some((kind) => kind === name)) return NONE;
  return CATALOG_KINDS.map((kind) => named(`sys/plugins/catalog/${kind}/`, name, false));
}

function namedRestore(path: string, name: string): readonly EquivalentPath[] {
  return name === '' ? NONE : [named(`${path}/`, name, false)];
}

/** Returns the path aliases of an endpoint, or undefined if it has none. */
function pathAliasesOf({ backend, path }: Endpoint, requestPath: string): typeof PATH_ALIASES | undefined {
  const pair = PATH_ALIASES_BY_BACKEND[backend]?.find((names) =>
    names.some((name) => isAtOrBelow(path, name)),
  );
  if (pair === undefined) return undefined;
  const mount = requestPath.slice(0, requestPath.lastIndexOf(`/${path.split('/{')[0]}`) + 1);
  return [[mount + pair[0], mount + pair[1]]];
}

function isAtOrBelow(path: string, prefix: string): boolean {
  return path.startsWith(prefix) && (path.length === prefix.length || path[prefix.length] === '/');
}

function renamed({ path, spelling }: AccessPath, from: string, to: string): AccessPath {
  const shift = from.split('/').length - to.split('/').length;
  return {
    path: to + path.slice(from.length),
    spelling: spelling && ((segment, at) => spelling(segment, at + shift)),
  };
}

function named(folder: string, name: string, isCaseless: boolean): EquivalentPath {
  if (!isCaseless) return { path: folder + name, literalMin: 0 };
  const first = folder.split('/').length - 1;
  const spelling = (segment: string, at: number) => (at < first ? segment : segment.toLowerCase());
  return { path: folder + name.toLowerCase(), spelling, literalMin: 0 };
}
