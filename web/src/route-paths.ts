/**
 * Builds the URLs of pages for items that the server names. A name may contain anything, so every character other than letters,
 * digits and `-_.` is written as `~` and two hexadecimal digits. The router and the browser leave that alone, whereas they would
 * interpret `%`, `?`, `#` and `..`. Pure.
 */

/** Encodes a path, keeping its slashes. */
export function inUrl(path: string): string {
  return path
    .replace(/[^A-Za-z0-9_\-./\u0080-\uffff]/g, escaped)
    .split('/')
    .map((segment) => (/^\.{1,2}$/.test(segment) ? segment.replaceAll('.', escaped) : segment))
    .join('/');
}

/** Encodes a name as one URL segment, including its slashes. */
export function segmentInUrl(name: string): string {
  return inUrl(name).replaceAll('/', escaped);
}

function escaped(char: string): string {
  return `~${char.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
}

/** Decodes what `inUrl` or `segmentInUrl` has encoded. */
export function fromUrl(text: string): string {
  return text.replace(/~([0-9A-F]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** A mount without its slash at the end. */
function mountInUrl(mount: string): string {
  return segmentInUrl(mount.replace(/\/$/, ''));
}

export type SecretPage = 'show' | 'edit' | 'versions' | 'diff' | 'metadata';

/** A child namespace, with or without its slash. */
export function namespaceRoute(name: string): string {
  return `/namespaces/show/${mountInUrl(name)}`;
}

export function mountRoute(mount: string): string {
  return `/secrets/mount/${mountInUrl(mount)}`;
}

/** The page that lists a KV folder. `folder` is below the mount, and empty for the mount itself. */
export function folderRoute(mount: string, folder = ''): string {
  if (folder === '' && mountInUrl(mount) === 'cubbyhole') return '/cubbyhole';
  const route = `/secrets/kv/${mountInUrl(mount)}/list`;
  return folder === '' ? route : `${route}/${inUrl(folder)}`;
}

export function createSecretRoute(mount: string, folder = ''): string {
  const route = `/secrets/kv/${mountInUrl(mount)}/create`;
  return folder === '' ? route : `${route}/${inUrl(folder)}`;
}

/** A page of a KV secret. `query` holds version numbers. */
export function secretRoute(
  mount: string,
  path: string,
  page: SecretPage = 'show',
  query: Readonly<Record<string, number>> = {},
): string {
  const search = Object.entries(query).map(([name, value]) => `${name}=${value}`);
  const route = `/secrets/kv/${mountInUrl(mount)}/${page}/${inUrl(path)}`;
  return search.length === 0 ? route : `${route}?${search.join('&')}`;
}

export function awsRoute(mount: string, tab = 'roles'): string {
  return `/secrets/aws/${mountInUrl(mount)}/${tab}`;
}

export function ldapRoute(mount: string, tab = 'static-roles'): string {
  return `/secrets/ldap/${mountInUrl(mount)}/${tab}`;
}

export function databaseRoute(mount: string, tab = 'connections'): string {
  return `/secrets/database/${mountInUrl(mount)}/${tab}`;
}

/** A page of a PKI engine. `page` is a tab, or the kind of item that `names` identify. */
export function pkiRoute(mount: string, page = 'issuers', ...names: readonly string[]): string {
  return [`/secrets/pki/${mountInUrl(mount)}`, page, ...names.map(segmentInUrl)].join('/');
}

export function transitRoute(mount: string): string {
  return `/secrets/transit/${mountInUrl(mount)}`;
}

/** The page of a transit operation that needs no key, such as `hash`. */
export function transitToolRoute(mount: string, tool: string): string {
  return `${transitRoute(mount)}/tools/${tool}`;
}

export function createKeyRoute(mount: string): string {
  return `${transitRoute(mount)}/create`;
}

export function keyRoute(mount: string, name: string): string {
  return `${transitRoute(mount)}/key/${segmentInUrl(name)}`;
}

/** The page of an operation with a transit key, such as `encrypt`. */
export function keyUseRoute(mount: string, name: string, action: string): string {
  return `${transitRoute(mount)}/use/${segmentInUrl(name)}/${action}`;
}

export function sshRoute(mount: string): string {
  return `/secrets/ssh/${mountInUrl(mount)}`;
}

export function sshRoleRoute(mount: string, name: string): string {
  return `${sshRoute(mount)}/role/${segmentInUrl(name)}`;
}

export function totpRoute(mount: string): string {
  return `/secrets/totp/${mountInUrl(mount)}`;
}

export function totpKeyRoute(mount: string, name: string): string {
  return `${totpRoute(mount)}/key/${segmentInUrl(name)}`;
}

/**
 * The page of an auth method. `mount` is below auth/, with its slash. `tab` is one of the method's lists, `config` or `settings`.
 * The default is the first tab.
 */
export function authMountRoute(mount: string, tab?: string): string {
  const route = `/auth/mount/${mountInUrl(mount)}`;
  return tab === undefined ? route : `${route}/${segmentInUrl(tab)}`;
}

export function createEntryRoute(mount: string, tab: string): string {
  return `${authMountRoute(mount, tab)}/create`;
}

/** One user, role or the like of an auth method. */
export function entryRoute(mount: string, tab: string, name: string): string {
  return `${authMountRoute(mount, tab)}/edit/${segmentInUrl(name)}`;
}

export type IdentityKind = 'entities' | 'groups';

/** Entities are the default tab. */
export function identityRoute(kind: IdentityKind | 'aliases'): string {
  return kind === 'entities' ? '/identity' : `/identity/${kind}`;
}

export function createIdentityRoute(kind: IdentityKind): string {
  return `/identity/${kind}/create`;
}

/** The page of an entity or a group. */
export function memberRoute(kind: IdentityKind, id: string): string {
  return `/identity/${kind}/show/${segmentInUrl(id)}`;
}

/** The page of an MFA enforcement, by its name, or of an MFA method, by its ID. */
export function mfaRoute(kind: 'methods' | 'enforcements', name: string): string {
  return `/mfa/${kind}/edit/${segmentInUrl(name)}`;
}

export function backupRoute(name: string): string {
  return `/backups/settings/${segmentInUrl(name)}`;
}

/** The page of a performance secondary's mount filter. */
export function filterRoute(id: string): string {
  return `/replication/performance/secondaries/filter/${segmentInUrl(id)}`;
}

/** A guided task that starts with this mount. */
export function taskRoute(task: 'certificate' | 'database', mount: string): string {
  return `/tasks/${task}?mount=${encodeURIComponent(mount.replace(/\/$/, ''))}`;
}

export function policyRoute(name: string, page: 'show' | 'edit' = 'show'): string {
  return `/policies/${page}/${inUrl(name)}`;
}

export function accessorRoute(accessor: string): string {
  return `/tokens/accessor/${segmentInUrl(accessor)}`;
}

export function createTokenRoute(role = ''): string {
  return role === '' ? '/tokens/create' : `/tokens/create?role=${encodeURIComponent(role)}`;
}

export function roleRoute(name: string): string {
  return `/tokens/roles/edit/${segmentInUrl(name)}`;
}

/** The list of the leases below `prefix`, which ends with a slash. An empty prefix lists all. */
export function leasesRoute(prefix = ''): string {
  return prefix === '' ? '/leases' : `/leases/list/${inUrl(prefix)}`;
}

export function leaseRoute(id: string): string {
  return `/leases/show/${inUrl(id)}`;
}
