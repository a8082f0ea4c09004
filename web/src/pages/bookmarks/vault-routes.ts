/** Translates a URL of Vault's or OpenBao's UI to the matching route here, or else the nearest one above it. Pure. */
import { segmentInUrl } from '../../route-paths.ts';
import { inNamespace, parseNamespace } from '../../session/namespace.ts';

/** A pattern for the start of a path, and the route, in which `$1` is its first group. The first match wins. */
export type Rules = readonly (readonly [pattern: string, place: string])[];

const RULES: Rules = [
  ['$|dashboard|auth|logout|redirect|init|unseal', '/'],
  ['secrets(?:-engines)?$', '/secrets'],
  ['secrets-engines/enable|secrets/mounts$|settings/mount-secret-backend', '/secrets/enable'],
  // The rest depends on the type of the engine, which is known after the login.
  ['secrets(?:-engines)?/(.+)', '/secrets/open/$1'],
  ['recovery', '/secrets/recover'],
  ['policies/acl/create', '/policies/create'],
  ['policy/acl/NAME/edit', '/policies/edit/$1'],
  ['policy/acl/NAME', '/policies/show/$1'],
  ['policies|policy', '/policies'],
  ['access/leases/((?:list|show)/.+)', '/leases/$1'],
  ['access/leases', '/leases'],
  ['access/namespaces(/create)?', '/namespaces$1'],
  ['access/identity/(?:entities|groups)/aliases', '/identity/aliases'],
  ['access/identity/(entities|groups)/create', '/identity/$1/create'],
  ['access/identity/(entities|groups)/(?:edit/)?(?!merge)NAME', '/identity/$1/show/$2'],
  ['access/identity(/groups)?', '/identity$1'],
  ['access/mfa/(methods|enforcements)/create', '/mfa/$1/create'],
  ['access/mfa/(methods|enforcements)/NAME', '/mfa/$1/edit/$2'],
  ['access/mfa', '/mfa'],
  ['mfa-setup', '/mfa-setup'],
  ['access/oidc/(clients|keys|assignments|providers|scopes)(/create)?$', '/oidc/$1$2'],
  ['access/oidc/(clients|keys|assignments|providers|scopes)/NAME', '/oidc/$1/show/$2'],
  ['access/oidc$', '/oidc'],
  ['access/token', '/tokens'],
  ['access/(?:reset-password|control-groups)', '/'],
  ['access/NAME/item/(user|group|cert)/(?:show|edit)/NAME', '/auth/mount/$1/$2s/edit/$3'],
  ['access/NAME/item/(user|group|cert)(/create)?', '/auth/mount/$1/$2s$3'],
  ['access/NAME/item/role/(?:show|edit)/NAME', '/auth/mount/$1/role/edit/$2'],
  ['access/NAME/item/role(/create)?', '/auth/mount/$1/role$2'],
  ['access/NAME/configuration', '/auth/mount/$1/settings'],
  ['settings/auth/configure/NAME/options', '/auth/mount/$1/settings'],
  ['settings/auth/configure/NAME/(?:configuration|client)', '/auth/mount/$1/config'],
  ['(?:access|settings/auth/configure)/NAME', '/auth/mount/$1'],
  ['settings/auth/enable', '/auth/enable'],
  ['access|settings/auth', '/auth'],
  ['settings', '/seal'],
  ['storage/raft(/restore)?', '/storage/raft$1'],
  ['tools/(wrap|unwrap|lookup|rewrap)', '/tools/$1'],
  ['tools$', '/tools/wrap'],
  ['tools|api-explorer', '/console'],
  [
    'replication/performance/secondaries/config/(?:show|edit|create)/NAME',
    '/replication/performance/secondaries/filter/$1',
  ],
  ['replication/(dr|performance)(/manage|/secondaries/add|/secondaries)?', '/replication/$1$2'],
  ['replication', '/replication'],
  ['replication-dr-promote/details', '/dr-secondary'],
  ['replication-dr-promote', '/dr-secondary/promote'],
];

/** The parameters that `engineRoute` reads. */
const KEPT_PARAMETERS = ['version', 'tab', 'type', 'roleType', 'action'];

/**
 * Translates `address`, a path and query that are still encoded (`%2F` is a slash within a name). Undefined for a feature that
 * has no page here. The result is always one of our routes, and takes only known parameters, so a link can neither lead to
 * another host nor carry a token along.
 */
export function vaultRoute(address: string): string | undefined {
  const outer = partsOf(address);
  const [, providerNamespace, provider] =
    /^(.+)\/(identity\/oidc\/provider\/[^/]+\/authorize)$/.exec(outer.path) ?? [];
  // The query of an OIDC authorization is kept whole, because it is an application's request.
  if (providerNamespace) return inNamespace(`/vault/${provider}?${outer.query}`, providerNamespace);
  const redirect = outer.query.get('redirect_to');
  const { path, query, isFolder } =
    redirect && /^(?:\/ui)?\/vault\//.test(redirect) ? partsOf(redirect) : outer;
  const route = routeBy(RULES, path);
  if (route === undefined) return undefined;
  const kept = [...query].filter(([name, value]) => KEPT_PARAMETERS.includes(name) && /^\w+$/.test(value));
  // Only the final slash tells a folder from a secret, and the router drops it.
  if (isFolder && /^\/secrets\/open\/[^/]+\/show\//.test(route)) kept.push(['folder', 'true']);
  const folder =
    /\/create$/.test(path) &&
    route.startsWith('/secrets/open/') &&
    query.get('initialKey')?.replace(/[^/]*$/, '');
  const whole =
    route +
    (folder ? `/${segmentInUrl(folder)}` : '') +
    (kept.length > 0 ? `?${new URLSearchParams(kept)}` : '');
  const namespace = query.get('namespace') ?? outer.query.get('namespace');
  return namespace ? inNamespace(whole, parseNamespace(namespace)) : whole;
}

/** Maps `path` to a route by `rules`. In a pattern, NAME is a group of one segment. */
export function routeBy(rules: Rules, path: string): string | undefined {
  for (const [pattern, route] of rules) {
    const found = new RegExp(`^(?:${pattern.replaceAll('NAME', '([^/]+)')})(?:/|$)`, 's').exec(path);
    if (found) return route.replace(/\$(\d)/g, (_, group: string) => found[Number(group)] ?? '');
  }
  return undefined;
}

/** Splits a Vault UI URL. `path` is the part below /ui/vault, with each segment re-encoded for this UI's routes (`segmentInUrl`). */
function partsOf(address: string): {
  readonly path: string;
  readonly query: URLSearchParams;
  readonly isFolder: boolean;
} {
  const [, path = '', query] = /^(?:\/ui)?\/vault([^?#]*)([^#]*)/i.exec(address) ?? [];
  const segments = path.split('/').filter((segment) => segment !== '');
  return {
    path: segments.map((segment) => segmentInUrl(decoded(segment))).join('/'),
    query: new URLSearchParams(query),
    isFolder: /(?:\/|%2F)$/i.test(path),
  };
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    // The segment has a literal percent sign.
    return segment;
  }
}
