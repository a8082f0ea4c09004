/**
 * Addresses of the pages about things whose names come from the server. Names may hold anything, so they are
 * written with `~` and two hexadecimal digits where they hold more than letters, digits and `-_.`: the router and the
 * browser leave that alone, while they would read `%`, `?`, `#` and `..` in their own ways. Pure.
 */

/** A path with its slashes. */
export function inUrl(path: string): string {
  return path
    .replace(/[^A-Za-z0-9_\-./\u0080-\uffff]/g, escaped)
    .split('/')
    .map((segment) => (/^\.{1,2}$/.test(segment) ? segment.replaceAll('.', escaped) : segment))
    .join('/');
}

/** A name that is one segment of the address, slashes and all. */
export function segmentInUrl(name: string): string {
  return inUrl(name).replaceAll('/', escaped);
}

function escaped(letter: string): string {
  return `~${letter.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
}

/** The name that `inUrl` or `segmentInUrl` wrote. */
export function fromUrl(text: string): string {
  return text.replace(/~([0-9A-F]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** A mount without its slash at the end. */
function mountInUrl(mount: string): string {
  return segmentInUrl(mount.replace(/\/$/, ''));
}

export type SecretPage = 'show' | 'edit' | 'versions' | 'diff' | 'metadata';

/** A child namespace, with or without its slash. */
export function namespacePlace(name: string): string {
  return `/namespaces/show/${mountInUrl(name)}`;
}

export function mountPlace(mount: string): string {
  return `/secrets/mount/${mountInUrl(mount)}`;
}

/** @param folder below the mount; empty for the mount itself. */
export function folderPlace(mount: string, folder = ''): string {
  if (folder === '' && mountInUrl(mount) === 'cubbyhole') return '/cubbyhole';
  const place = `/secrets/kv/${mountInUrl(mount)}/list`;
  return folder === '' ? place : `${place}/${inUrl(folder)}`;
}

export function createSecretPlace(mount: string, folder = ''): string {
  const place = `/secrets/kv/${mountInUrl(mount)}/create`;
  return folder === '' ? place : `${place}/${inUrl(folder)}`;
}

/** @param query numbers only: versions. */
export function secretPlace(
  mount: string,
  path: string,
  page: SecretPage = 'show',
  query: Readonly<Record<string, number>> = {},
): string {
  const search = Object.entries(query).map(([name, value]) => `${name}=${value}`);
  const place = `/secrets/kv/${mountInUrl(mount)}/${page}/${inUrl(path)}`;
  return search.length === 0 ? place : `${place}?${search.join('&')}`;
}

export function awsPlace(mount: string, tab = 'roles'): string {
  return `/secrets/aws/${mountInUrl(mount)}/${tab}`;
}

export function ldapPlace(mount: string, tab = 'static-roles'): string {
  return `/secrets/ldap/${mountInUrl(mount)}/${tab}`;
}

export function databasePlace(mount: string, tab = 'connections'): string {
  return `/secrets/database/${mountInUrl(mount)}/${tab}`;
}

/** @param page a tab, or the kind of thing that `names` name. */
export function pkiPlace(mount: string, page = 'issuers', ...names: readonly string[]): string {
  return [`/secrets/pki/${mountInUrl(mount)}`, page, ...names.map(segmentInUrl)].join('/');
}

export function transitPlace(mount: string): string {
  return `/secrets/transit/${mountInUrl(mount)}`;
}

/** @param tool such as `hash`. */
export function transitToolPlace(mount: string, tool: string): string {
  return `${transitPlace(mount)}/tools/${tool}`;
}

export function createKeyPlace(mount: string): string {
  return `${transitPlace(mount)}/create`;
}

export function keyPlace(mount: string, name: string): string {
  return `${transitPlace(mount)}/key/${segmentInUrl(name)}`;
}

/** @param action such as `encrypt`. */
export function keyUsePlace(mount: string, name: string, action: string): string {
  return `${transitPlace(mount)}/use/${segmentInUrl(name)}/${action}`;
}

export function sshPlace(mount: string): string {
  return `/secrets/ssh/${mountInUrl(mount)}`;
}

export function sshRolePlace(mount: string, name: string): string {
  return `${sshPlace(mount)}/role/${segmentInUrl(name)}`;
}

export function totpPlace(mount: string): string {
  return `/secrets/totp/${mountInUrl(mount)}`;
}

export function totpKeyPlace(mount: string, name: string): string {
  return `${totpPlace(mount)}/key/${segmentInUrl(name)}`;
}

/**
 * @param mount below auth/, with its slash.
 * @param tab a list of the method, `config` or `settings`; the first one when absent.
 */
export function authMountPlace(mount: string, tab?: string): string {
  const place = `/auth/mount/${mountInUrl(mount)}`;
  return tab === undefined ? place : `${place}/${segmentInUrl(tab)}`;
}

export function createEntryPlace(mount: string, tab: string): string {
  return `${authMountPlace(mount, tab)}/create`;
}

/** One user, role or the like of an auth method. */
export function entryPlace(mount: string, tab: string, name: string): string {
  return `${authMountPlace(mount, tab)}/edit/${segmentInUrl(name)}`;
}

export type IdentityKind = 'entities' | 'groups';

/** Entities are what the page begins with. */
export function identityPlace(kind: IdentityKind | 'aliases'): string {
  return kind === 'entities' ? '/identity' : `/identity/${kind}`;
}

export function createIdentityPlace(kind: IdentityKind): string {
  return `/identity/${kind}/create`;
}

/** @param id of the entity or group. */
export function memberPlace(kind: IdentityKind, id: string): string {
  return `/identity/${kind}/show/${segmentInUrl(id)}`;
}

/** @param name of an enforcement, or the ID of a method. */
export function mfaPlace(kind: 'methods' | 'enforcements', name: string): string {
  return `/mfa/${kind}/edit/${segmentInUrl(name)}`;
}

export function backupPlace(name: string): string {
  return `/backups/settings/${segmentInUrl(name)}`;
}

/** @param id of a performance secondary. */
export function filterPlace(id: string): string {
  return `/replication/performance/secondaries/filter/${segmentInUrl(id)}`;
}

/** A guided task that starts with this mount. */
export function taskPlace(task: 'certificate' | 'database', mount: string): string {
  return `/tasks/${task}?mount=${encodeURIComponent(mount.replace(/\/$/, ''))}`;
}

export function policyPlace(name: string, page: 'show' | 'edit' = 'show'): string {
  return `/policies/${page}/${inUrl(name)}`;
}

export function accessorPlace(accessor: string): string {
  return `/tokens/accessor/${segmentInUrl(accessor)}`;
}

export function createTokenPlace(role = ''): string {
  return role === '' ? '/tokens/create' : `/tokens/create?role=${encodeURIComponent(role)}`;
}

export function rolePlace(name: string): string {
  return `/tokens/roles/edit/${segmentInUrl(name)}`;
}

/** @param prefix of lease ids, with its slash; empty for all. */
export function leasesPlace(prefix = ''): string {
  return prefix === '' ? '/leases' : `/leases/list/${inUrl(prefix)}`;
}

export function leasePlace(id: string): string {
  return `/leases/show/${inUrl(id)}`;
}
