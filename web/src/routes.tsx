/**
 * Every URL of the Web UI, below /ui. Each route belongs to a screen, the state of the cluster and session in which it can be
 * opened. `app` needs a login, and `unsealed` works in every role without one. Pages are loaded when they are first opened.
 */
import { HOME, type RouteScreen, type Screen } from './cluster/screen.ts';
import { type LazyPage, lazyPage } from './lazy-page.tsx';
import { whenIdle } from './when-idle.ts';

/**
 * Prefetches pages while the browser is idle, so that they open without delay: all of them after a login, and before it only
 * those to which the cluster or the login may redirect.
 */
export function fetchPages(screen: Screen): void {
  const wanted = ROUTES.filter(
    (route) =>
      screen === 'app' || (route.screen !== 'app' && route.screen !== 'unsealed') || route.path === HOME.app,
  );
  // The page where most users begin comes first.
  wanted.sort((a, b) => Number(b.screen === 'login') - Number(a.screen === 'login'));
  const left = [...new Set(wanted.map((route) => route.page))];
  const next = (): void => {
    // A page that cannot be fetched now is fetched when it is opened, and says so then.
    left
      .shift()
      ?.fetch()
      .then(whenQuiet, () => undefined);
  };
  const whenQuiet = (): void => whenIdle(next);
  next();
}

export type RouteEntry = {
  /** A path with `:parameters`; `*` takes the rest with its slashes. */
  readonly path: string;
  readonly screen: Exclude<RouteScreen, 'connecting'>;
  readonly page: LazyPage;
};

const drSecondary = lazyPage(() => import('./pages/secondary/secondary.tsx'));
const replaced = lazyPage(() => import('./pages/replication/fenced.tsx'));
const folder = lazyPage(() => import('./pages/secrets/folder.tsx'));
const createSecret = lazyPage(() => import('./pages/secrets/create.tsx'));
const ldapEntries = lazyPage(() => import('./pages/ldap/entries.tsx'));
const authMethod = lazyPage(() => import('./pages/auth/mount.tsx'));
const mfaMethod = lazyPage(() => import('./pages/mfa/method.tsx'));
const mfaEnforcement = lazyPage(() => import('./pages/mfa/enforcement.tsx'));
const members = lazyPage(() => import('./pages/identity/members.tsx'));
const oidcList = lazyPage(() => import('./pages/oidc/list.tsx'));
const pkiOrder = lazyPage(() => import('./pages/pki/order.tsx'));
const quotas = lazyPage(() => import('./pages/quotas/quotas.tsx'));
const leases = lazyPage(() => import('./pages/leases/leases.tsx'));
const addSecondaryTask = lazyPage(() => import('./pages/replication/add-task.tsx'));

export const ROUTES: readonly RouteEntry[] = [
  // Before anybody is logged in.
  { path: '/init', screen: 'uninitialized', page: lazyPage(() => import('./pages/start/init.tsx')) },
  { path: '/init/join', screen: 'uninitialized', page: lazyPage(() => import('./pages/start/join.tsx')) },
  { path: '/unseal', screen: 'sealed', page: lazyPage(() => import('./pages/start/unseal.tsx')) },
  { path: '/login', screen: 'login', page: lazyPage(() => import('./pages/start/login.tsx')) },
  // The same URL as in Vault's UI, because it is already registered at OIDC providers as the redirect URI.
  {
    path: '/vault/auth/*/callback',
    screen: 'login',
    page: lazyPage(() => import('./pages/start/oidc-callback.tsx')),
  },
  // Also the same URL as in Vault's UI. The page shows the login form itself, so it stays open across a login.
  {
    path: '/vault/identity/oidc/provider/:name/authorize',
    screen: 'unsealed',
    page: lazyPage(() => import('./pages/oidc/authorize.tsx')),
  },
  // All other addresses of Vault's and OpenBao's interface.
  { path: '/vault/*?', screen: 'unsealed', page: lazyPage(() => import('./pages/bookmarks/bookmark.tsx')) },
  {
    path: '/secrets/open/:mount/*?',
    screen: 'app',
    page: lazyPage(() => import('./pages/bookmarks/engine.tsx')),
  },

  // A DR secondary: no login.
  { path: '/dr-secondary', screen: 'dr-secondary', page: drSecondary },
  { path: '/dr-secondary/:tab', screen: 'dr-secondary', page: drSecondary },

  // A former primary whose successor was promoted.
  { path: '/fenced', screen: 'fenced', page: replaced },
  { path: '/fenced/:tab', screen: 'fenced', page: replaced },

  // In every role.
  { path: '/dr', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/readiness.tsx')) },
  { path: '/dr/history', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/history.tsx')) },
  { path: '/dr/operations', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/operations.tsx')) },
  {
    path: '/dr/auto-failover',
    screen: 'unsealed',
    page: lazyPage(() => import('./pages/dr/auto-failover/auto-failover.tsx')),
  },
  { path: '/dr/reports', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/reports.tsx')) },
  { path: '/dr/drills', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/drills.tsx')) },
  { path: '/dr/doctor', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/doctor.tsx')) },
  { path: '/dr/source', screen: 'unsealed', page: lazyPage(() => import('./pages/source/source.tsx')) },
  { path: '/dr/key', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/key.tsx')) },
  { path: '/dr/demote', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/demote.tsx')) },
  { path: '/dr/:tab', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/guided.tsx')) },

  // Logged in.
  { path: '/', screen: 'app', page: lazyPage(() => import('./pages/overview/overview.tsx')) },
  { path: '/tasks', screen: 'app', page: lazyPage(() => import('./pages/tasks/tasks.tsx')) },
  {
    path: '/tasks/application',
    screen: 'app',
    page: lazyPage(() => import('./pages/tasks/application.tsx')),
  },
  {
    path: '/tasks/certificate',
    screen: 'app',
    page: lazyPage(() => import('./pages/tasks/certificate.tsx')),
  },
  { path: '/tasks/database', screen: 'app', page: lazyPage(() => import('./pages/tasks/database.tsx')) },
  { path: '/seal', screen: 'app', page: lazyPage(() => import('./pages/seal/seal.tsx')) },
  {
    path: '/seal/encryption-key',
    screen: 'app',
    page: lazyPage(() => import('./pages/seal/encryption-key.tsx')),
  },
  { path: '/seal/rekey', screen: 'app', page: lazyPage(() => import('./pages/seal/rekey.tsx')) },
  { path: '/seal/migration', screen: 'app', page: lazyPage(() => import('./pages/seal/migration.tsx')) },
  {
    path: '/replication',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/replication.tsx')),
  },
  {
    path: '/replication/enable',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/enable.tsx')),
  },
  { path: '/replication/dr', screen: 'app', page: lazyPage(() => import('./pages/replication/details.tsx')) },
  {
    path: '/replication/dr/manage',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/manage.tsx')),
  },
  {
    path: '/replication/dr/secondaries',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/secondaries.tsx')),
  },
  {
    path: '/replication/dr/secondaries/add',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/add-secondary.tsx')),
  },
  {
    path: '/replication/dr/stranded',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/recovery.tsx')),
  },
  {
    path: '/replication/dr/recovery',
    screen: 'app',
    page: lazyPage(() => import('./pages/replication/recovery.tsx')),
  },
  {
    path: '/replication/performance',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/details.tsx')),
  },
  {
    path: '/replication/performance/manage',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/manage.tsx')),
  },
  {
    path: '/replication/performance/secondaries',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/secondaries.tsx')),
  },
  {
    path: '/replication/performance/secondaries/add',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/add-secondary.tsx')),
  },
  {
    path: '/replication/performance/secondaries/filter/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/edit-filter.tsx')),
  },
  {
    path: '/replication/performance/history',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/history.tsx')),
  },
  {
    path: '/replication/performance/doctor',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/doctor.tsx')),
  },
  {
    path: '/replication/performance/recovery',
    screen: 'app',
    page: lazyPage(() => import('./pages/performance/recovery.tsx')),
  },
  { path: '/storage/raft', screen: 'app', page: lazyPage(() => import('./pages/raft/raft.tsx')) },
  {
    path: '/storage/raft/restore',
    screen: 'app',
    page: lazyPage(() => import('./pages/restore/restore.tsx')),
  },
  { path: '/tasks/dr-secondary', screen: 'app', page: addSecondaryTask },
  { path: '/tasks/region', screen: 'app', page: addSecondaryTask },
  { path: '/tasks/backups', screen: 'app', page: lazyPage(() => import('./pages/backups/task.tsx')) },
  { path: '/tasks/drill', screen: 'unsealed', page: lazyPage(() => import('./pages/dr/drill-task.tsx')) },
  { path: '/backups', screen: 'app', page: lazyPage(() => import('./pages/backups/backups.tsx')) },
  { path: '/backups/create', screen: 'app', page: lazyPage(() => import('./pages/backups/create.tsx')) },
  { path: '/backups/restore', screen: 'app', page: lazyPage(() => import('./pages/backups/restore.tsx')) },
  {
    path: '/backups/settings/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/backups/settings.tsx')),
  },

  // Secrets. Names in these URLs are encoded by `route-paths.ts` and decoded by `use-route-params.ts`.
  { path: '/secrets', screen: 'app', page: lazyPage(() => import('./pages/secrets/secrets.tsx')) },
  { path: '/secrets/search', screen: 'app', page: lazyPage(() => import('./pages/secrets/search.tsx')) },
  { path: '/secrets/recover', screen: 'app', page: lazyPage(() => import('./pages/recover/recover.tsx')) },
  { path: '/secrets/plugins', screen: 'app', page: lazyPage(() => import('./pages/plugins/plugins.tsx')) },
  { path: '/secrets/enable', screen: 'app', page: lazyPage(() => import('./pages/secrets/enable.tsx')) },
  { path: '/secrets/mount/:mount', screen: 'app', page: lazyPage(() => import('./pages/secrets/mount.tsx')) },
  { path: '/secrets/kv/:mount/list', screen: 'app', page: folder },
  { path: '/secrets/kv/:mount/list/*', screen: 'app', page: folder },
  { path: '/secrets/kv/:mount/create', screen: 'app', page: createSecret },
  { path: '/secrets/kv/:mount/create/*', screen: 'app', page: createSecret },
  {
    path: '/secrets/kv/:mount/show/*',
    screen: 'app',
    page: lazyPage(() => import('./pages/secrets/show.tsx')),
  },
  {
    path: '/secrets/kv/:mount/edit/*',
    screen: 'app',
    page: lazyPage(() => import('./pages/secrets/edit.tsx')),
  },
  {
    path: '/secrets/kv/:mount/versions/*',
    screen: 'app',
    page: lazyPage(() => import('./pages/secrets/versions.tsx')),
  },
  {
    path: '/secrets/kv/:mount/diff/*',
    screen: 'app',
    page: lazyPage(() => import('./pages/secrets/compare.tsx')),
  },
  {
    path: '/secrets/kv/:mount/metadata/*',
    screen: 'app',
    page: lazyPage(() => import('./pages/secrets/metadata.tsx')),
  },

  {
    path: '/secrets/aws/:mount/configuration',
    screen: 'app',
    page: lazyPage(() => import('./pages/aws/configuration.tsx')),
  },
  {
    path: '/secrets/aws/:mount/:tab',
    screen: 'app',
    page: lazyPage(() => import('./pages/aws/entries.tsx')),
  },
  {
    path: '/secrets/aws/:mount/:tab/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/aws/create.tsx')),
  },
  {
    path: '/secrets/aws/:mount/:tab/show/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/aws/entry.tsx')),
  },
  {
    path: '/secrets/ldap/:mount/configuration',
    screen: 'app',
    page: lazyPage(() => import('./pages/ldap/configuration.tsx')),
  },
  { path: '/secrets/ldap/:mount/:tab', screen: 'app', page: ldapEntries },
  { path: '/secrets/ldap/:mount/:tab/in/:name', screen: 'app', page: ldapEntries },
  {
    path: '/secrets/ldap/:mount/:tab/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/ldap/create.tsx')),
  },
  {
    path: '/secrets/ldap/:mount/:tab/show/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/ldap/entry.tsx')),
  },
  {
    path: '/secrets/database/:mount/:tab',
    screen: 'app',
    page: lazyPage(() => import('./pages/database/entries.tsx')),
  },
  {
    path: '/secrets/database/:mount/:tab/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/database/create.tsx')),
  },
  {
    path: '/secrets/database/:mount/:tab/show/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/database/entry.tsx')),
  },
  { path: '/secrets/ssh/:mount', screen: 'app', page: lazyPage(() => import('./pages/ssh/roles.tsx')) },
  {
    path: '/secrets/ssh/:mount/authority',
    screen: 'app',
    page: lazyPage(() => import('./pages/ssh/authority.tsx')),
  },
  {
    path: '/secrets/ssh/:mount/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/ssh/create.tsx')),
  },
  {
    path: '/secrets/ssh/:mount/role/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/ssh/credentials.tsx')),
  },
  {
    path: '/secrets/ssh/:mount/role/:name/settings',
    screen: 'app',
    page: lazyPage(() => import('./pages/ssh/role.tsx')),
  },
  { path: '/secrets/totp/:mount', screen: 'app', page: lazyPage(() => import('./pages/totp/keys.tsx')) },
  {
    path: '/secrets/totp/:mount/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/totp/create.tsx')),
  },
  {
    path: '/secrets/totp/:mount/key/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/totp/key.tsx')),
  },
  {
    path: '/secrets/transit/:mount',
    screen: 'app',
    page: lazyPage(() => import('./pages/transit/keys.tsx')),
  },
  {
    path: '/secrets/transit/:mount/tools/:tab',
    screen: 'app',
    page: lazyPage(() => import('./pages/transit/tools.tsx')),
  },
  {
    path: '/secrets/transit/:mount/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/transit/create.tsx')),
  },
  {
    path: '/secrets/transit/:mount/key/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/transit/key.tsx')),
  },
  {
    path: '/secrets/transit/:mount/use/:name/:tab',
    screen: 'app',
    page: lazyPage(() => import('./pages/transit/use.tsx')),
  },

  { path: '/secrets/pki/:mount/:tab', screen: 'app', page: lazyPage(() => import('./pages/pki/engine.tsx')) },
  { path: '/secrets/pki/:mount/new/:tab', screen: 'app', page: pkiOrder },
  { path: '/secrets/pki/:mount/new/:tab/:name', screen: 'app', page: pkiOrder },
  {
    path: '/secrets/pki/:mount/issuer/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/pki/issuer.tsx')),
  },
  {
    path: '/secrets/pki/:mount/role/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/pki/role.tsx')),
  },
  {
    path: '/secrets/pki/:mount/certificate/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/pki/certificate.tsx')),
  },

  // Access.
  { path: '/auth', screen: 'app', page: lazyPage(() => import('./pages/auth/auth.tsx')) },
  { path: '/auth/enable', screen: 'app', page: lazyPage(() => import('./pages/auth/enable.tsx')) },
  { path: '/auth/locked', screen: 'app', page: lazyPage(() => import('./pages/auth/locked.tsx')) },
  { path: '/auth/mount/:mount', screen: 'app', page: authMethod },
  { path: '/auth/mount/:mount/:tab', screen: 'app', page: authMethod },
  {
    path: '/auth/mount/:mount/:tab/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/auth/create-entry.tsx')),
  },
  {
    path: '/auth/mount/:mount/:tab/edit/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/auth/entry.tsx')),
  },
  { path: '/identity', screen: 'app', page: members },
  { path: '/identity/:tab', screen: 'app', page: members },
  {
    path: '/identity/:tab/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/identity/create.tsx')),
  },
  {
    path: '/identity/:tab/show/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/identity/member.tsx')),
  },
  { path: '/mfa', screen: 'app', page: lazyPage(() => import('./pages/mfa/mfa.tsx')) },
  { path: '/mfa/methods/create', screen: 'app', page: mfaMethod },
  { path: '/mfa/methods/edit/:name', screen: 'app', page: mfaMethod },
  { path: '/mfa/enforcements/create', screen: 'app', page: mfaEnforcement },
  { path: '/mfa/enforcements/edit/:name', screen: 'app', page: mfaEnforcement },
  { path: '/mfa-setup', screen: 'app', page: lazyPage(() => import('./pages/mfa/setup.tsx')) },
  { path: '/oidc', screen: 'app', page: oidcList },
  { path: '/oidc/:tab', screen: 'app', page: oidcList },
  { path: '/oidc/:tab/create', screen: 'app', page: lazyPage(() => import('./pages/oidc/create.tsx')) },
  { path: '/oidc/:tab/show/:name', screen: 'app', page: lazyPage(() => import('./pages/oidc/item.tsx')) },
  { path: '/policies', screen: 'app', page: lazyPage(() => import('./pages/policies/policies.tsx')) },
  { path: '/policies/create', screen: 'app', page: lazyPage(() => import('./pages/policies/create.tsx')) },
  { path: '/policies/edit/*', screen: 'app', page: lazyPage(() => import('./pages/policies/edit.tsx')) },
  { path: '/policies/show/*', screen: 'app', page: lazyPage(() => import('./pages/policies/policy.tsx')) },
  { path: '/namespaces', screen: 'app', page: lazyPage(() => import('./pages/namespaces/namespaces.tsx')) },
  {
    path: '/namespaces/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/namespaces/create.tsx')),
  },
  {
    path: '/namespaces/show/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/namespaces/namespace.tsx')),
  },
  { path: '/tokens', screen: 'app', page: lazyPage(() => import('./pages/tokens/tokens.tsx')) },
  { path: '/tokens/create', screen: 'app', page: lazyPage(() => import('./pages/tokens/create.tsx')) },
  { path: '/tokens/lookup', screen: 'app', page: lazyPage(() => import('./pages/tokens/lookup.tsx')) },
  {
    path: '/tokens/accessor/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/tokens/accessor.tsx')),
  },
  { path: '/tokens/roles', screen: 'app', page: lazyPage(() => import('./pages/tokens/roles.tsx')) },
  {
    path: '/tokens/roles/create',
    screen: 'app',
    page: lazyPage(() => import('./pages/tokens/create-role.tsx')),
  },
  {
    path: '/tokens/roles/edit/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/tokens/role.tsx')),
  },
  { path: '/quotas', screen: 'app', page: quotas },
  { path: '/quotas/:tab', screen: 'app', page: quotas },
  { path: '/quotas/:tab/create', screen: 'app', page: lazyPage(() => import('./pages/quotas/create.tsx')) },
  {
    path: '/quotas/:tab/edit/:name',
    screen: 'app',
    page: lazyPage(() => import('./pages/quotas/quota.tsx')),
  },
  { path: '/leases', screen: 'app', page: leases },
  { path: '/leases/list/*', screen: 'app', page: leases },
  { path: '/leases/show/*', screen: 'app', page: lazyPage(() => import('./pages/leases/lease.tsx')) },

  // Tools.
  { path: '/tools/wrap', screen: 'app', page: lazyPage(() => import('./pages/tools/wrap.tsx')) },
  { path: '/tools/unwrap', screen: 'app', page: lazyPage(() => import('./pages/tools/unwrap.tsx')) },
  { path: '/tools/lookup', screen: 'app', page: lazyPage(() => import('./pages/tools/lookup.tsx')) },
  { path: '/tools/rewrap', screen: 'app', page: lazyPage(() => import('./pages/tools/rewrap.tsx')) },
  { path: '/cubbyhole', screen: 'app', page: lazyPage(() => import('./pages/tools/cubbyhole.tsx')) },
  { path: '/console', screen: 'app', page: lazyPage(() => import('./pages/tools/console.tsx')) },

  // Auditing.
  { path: '/audit', screen: 'app', page: lazyPage(() => import('./pages/audit/audit.tsx')) },
  { path: '/audit/enable', screen: 'app', page: lazyPage(() => import('./pages/audit/enable.tsx')) },
];
