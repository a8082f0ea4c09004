/**
 * Every URL of the Web UI, below /ui. Each route belongs to a screen, the state of the cluster and session in which it can be
 * opened. `app` needs a login, and `unsealed` works in every role without one. Pages are loaded when they are first opened.
 */
import type { ComponentType } from 'react';
import { HOME, type RouteScreen, type Screen } from './cluster/screen.ts';
import { type LazyPage, lazyPage } from './lazy-page.tsx';
import { whenIdle } from './when-idle.ts';

/**
 * Prefetches pages while the browser is idle, so that they open without delay: all of them after a login, and before it only
 * those to which the cluster or the login may redirect.
 */
export function fetchPages(screen: Screen): void {
  const wanted = ROUTES.filter(
    (one) => screen === 'app' || (one.screen !== 'app' && one.screen !== 'unsealed') || one.path === HOME.app,
  );
  // The page where most users begin comes first.
  wanted.sort((a, b) => Number(b.screen === 'login') - Number(a.screen === 'login'));
  const left = [...new Set(wanted.map(({ page }) => page))];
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

export const ROUTES: readonly RouteEntry[] = [
  // Before anybody is logged in.
  route('uninitialized', '/init', () => import('./pages/start/init.tsx')),
  route('uninitialized', '/init/join', () => import('./pages/start/join.tsx')),
  route('sealed', '/unseal', () => import('./pages/start/unseal.tsx')),
  route('login', '/login', () => import('./pages/start/login.tsx')),
  // The same URL as in Vault's UI, because it is already registered at OIDC providers as the redirect URI.
  route('login', '/vault/auth/*/callback', () => import('./pages/start/oidc-callback.tsx')),
  // Also the same URL as in Vault's UI. The page shows the login form itself, so it stays open across a login.
  route(
    'unsealed',
    '/vault/identity/oidc/provider/:name/authorize',
    () => import('./pages/oidc/authorize.tsx'),
  ),
  // All other addresses of Vault's and OpenBao's interface.
  route('unsealed', '/vault/*?', () => import('./pages/bookmarks/bookmark.tsx')),
  route('app', '/secrets/open/:mount/*?', () => import('./pages/bookmarks/engine.tsx')),

  // A DR secondary: no login.
  route(
    'dr-secondary',
    ['/dr-secondary', '/dr-secondary/:tab'],
    () => import('./pages/secondary/secondary.tsx'),
  ),

  // A former primary whose successor was promoted.
  route('fenced', ['/fenced', '/fenced/:tab'], () => import('./pages/replication/fenced.tsx')),

  // In every role.
  route('unsealed', '/dr', () => import('./pages/dr/readiness.tsx')),
  route('unsealed', '/dr/history', () => import('./pages/dr/history.tsx')),
  route('unsealed', '/dr/operations', () => import('./pages/dr/operations.tsx')),
  route('unsealed', '/dr/auto-failover', () => import('./pages/dr/auto-failover/auto-failover.tsx')),
  route('unsealed', '/dr/reports', () => import('./pages/dr/reports.tsx')),
  route('unsealed', '/dr/drills', () => import('./pages/dr/drills.tsx')),
  route('unsealed', '/dr/doctor', () => import('./pages/dr/doctor.tsx')),
  route('unsealed', '/dr/source', () => import('./pages/source/source.tsx')),
  route('unsealed', '/dr/key', () => import('./pages/dr/key.tsx')),
  route('unsealed', '/dr/demote', () => import('./pages/dr/demote.tsx')),
  route('unsealed', '/dr/:tab', () => import('./pages/dr/guided.tsx')),

  // Logged in.
  route('app', '/', () => import('./pages/overview/overview.tsx')),
  route('app', '/tasks', () => import('./pages/tasks/tasks.tsx')),
  route('app', '/tasks/application', () => import('./pages/tasks/application.tsx')),
  route('app', '/tasks/certificate', () => import('./pages/tasks/certificate.tsx')),
  route('app', '/tasks/database', () => import('./pages/tasks/database.tsx')),
  route('app', '/seal', () => import('./pages/seal/seal.tsx')),
  route('app', '/seal/encryption-key', () => import('./pages/seal/encryption-key.tsx')),
  route('app', '/seal/rekey', () => import('./pages/seal/rekey.tsx')),
  route('app', '/seal/migration', () => import('./pages/seal/migration.tsx')),
  route('app', '/replication', () => import('./pages/replication/replication.tsx')),
  route('app', '/replication/enable', () => import('./pages/replication/enable.tsx')),
  route('app', '/replication/dr', () => import('./pages/replication/details.tsx')),
  route('app', '/replication/dr/manage', () => import('./pages/replication/manage.tsx')),
  route('app', '/replication/dr/secondaries', () => import('./pages/replication/secondaries.tsx')),
  route('app', '/replication/dr/secondaries/add', () => import('./pages/replication/add-secondary.tsx')),
  route(
    'app',
    ['/replication/dr/stranded', '/replication/dr/recovery'],
    () => import('./pages/replication/recovery.tsx'),
  ),
  route('app', '/replication/performance', () => import('./pages/performance/details.tsx')),
  route('app', '/replication/performance/manage', () => import('./pages/performance/manage.tsx')),
  route('app', '/replication/performance/secondaries', () => import('./pages/performance/secondaries.tsx')),
  route(
    'app',
    '/replication/performance/secondaries/add',
    () => import('./pages/performance/add-secondary.tsx'),
  ),
  route(
    'app',
    '/replication/performance/secondaries/filter/:name',
    () => import('./pages/performance/edit-filter.tsx'),
  ),
  route('app', '/replication/performance/history', () => import('./pages/performance/history.tsx')),
  route('app', '/replication/performance/doctor', () => import('./pages/performance/doctor.tsx')),
  route('app', '/replication/performance/recovery', () => import('./pages/performance/recovery.tsx')),
  route('app', '/storage/raft', () => import('./pages/raft/raft.tsx')),
  route('app', '/storage/raft/restore', () => import('./pages/restore/restore.tsx')),
  route('app', ['/tasks/dr-secondary', '/tasks/region'], () => import('./pages/replication/add-task.tsx')),
  route('app', '/tasks/backups', () => import('./pages/backups/task.tsx')),
  route('unsealed', '/tasks/drill', () => import('./pages/dr/drill-task.tsx')),
  route('app', '/backups', () => import('./pages/backups/backups.tsx')),
  route('app', '/backups/create', () => import('./pages/backups/create.tsx')),
  route('app', '/backups/restore', () => import('./pages/backups/restore.tsx')),
  route('app', '/backups/settings/:name', () => import('./pages/backups/settings.tsx')),

  // Secrets. Names in these URLs are encoded by `route-paths.ts` and decoded by `use-route-params.ts`.
  route('app', '/secrets', () => import('./pages/secrets/secrets.tsx')),
  route('app', '/secrets/search', () => import('./pages/secrets/search.tsx')),
  route('app', '/secrets/recover', () => import('./pages/recover/recover.tsx')),
  route('app', '/secrets/plugins', () => import('./pages/plugins/plugins.tsx')),
  route('app', '/secrets/enable', () => import('./pages/secrets/enable.tsx')),
  route('app', '/secrets/mount/:mount', () => import('./pages/secrets/mount.tsx')),
  route(
    'app',
    ['/secrets/kv/:mount/list', '/secrets/kv/:mount/list/*'],
    () => import('./pages/secrets/folder.tsx'),
  ),
  route(
    'app',
    ['/secrets/kv/:mount/create', '/secrets/kv/:mount/create/*'],
    () => import('./pages/secrets/create.tsx'),
  ),
  route('app', '/secrets/kv/:mount/show/*', () => import('./pages/secrets/show.tsx')),
  route('app', '/secrets/kv/:mount/edit/*', () => import('./pages/secrets/edit.tsx')),
  route('app', '/secrets/kv/:mount/versions/*', () => import('./pages/secrets/versions.tsx')),
  route('app', '/secrets/kv/:mount/diff/*', () => import('./pages/secrets/compare.tsx')),
  route('app', '/secrets/kv/:mount/metadata/*', () => import('./pages/secrets/metadata.tsx')),

  route('app', '/secrets/aws/:mount/configuration', () => import('./pages/aws/configuration.tsx')),
  route('app', '/secrets/aws/:mount/:tab', () => import('./pages/aws/entries.tsx')),
  route('app', '/secrets/aws/:mount/:tab/create', () => import('./pages/aws/create.tsx')),
  route('app', '/secrets/aws/:mount/:tab/show/:name', () => import('./pages/aws/entry.tsx')),
  route('app', '/secrets/ldap/:mount/configuration', () => import('./pages/ldap/configuration.tsx')),
  route(
    'app',
    ['/secrets/ldap/:mount/:tab', '/secrets/ldap/:mount/:tab/in/:name'],
    () => import('./pages/ldap/entries.tsx'),
  ),
  route('app', '/secrets/ldap/:mount/:tab/create', () => import('./pages/ldap/create.tsx')),
  route('app', '/secrets/ldap/:mount/:tab/show/:name', () => import('./pages/ldap/entry.tsx')),
  route('app', '/secrets/database/:mount/:tab', () => import('./pages/database/entries.tsx')),
  route('app', '/secrets/database/:mount/:tab/create', () => import('./pages/database/create.tsx')),
  route('app', '/secrets/database/:mount/:tab/show/:name', () => import('./pages/database/entry.tsx')),
  route('app', '/secrets/ssh/:mount', () => import('./pages/ssh/roles.tsx')),
  route('app', '/secrets/ssh/:mount/authority', () => import('./pages/ssh/authority.tsx')),
  route('app', '/secrets/ssh/:mount/create', () => import('./pages/ssh/create.tsx')),
  route('app', '/secrets/ssh/:mount/role/:name', () => import('./pages/ssh/credentials.tsx')),
  route('app', '/secrets/ssh/:mount/role/:name/settings', () => import('./pages/ssh/role.tsx')),
  route('app', '/secrets/totp/:mount', () => import('./pages/totp/keys.tsx')),
  route('app', '/secrets/totp/:mount/create', () => import('./pages/totp/create.tsx')),
  route('app', '/secrets/totp/:mount/key/:name', () => import('./pages/totp/key.tsx')),
  route('app', '/secrets/transit/:mount', () => import('./pages/transit/keys.tsx')),
  route('app', '/secrets/transit/:mount/tools/:tab', () => import('./pages/transit/tools.tsx')),
  route('app', '/secrets/transit/:mount/create', () => import('./pages/transit/create.tsx')),
  route('app', '/secrets/transit/:mount/key/:name', () => import('./pages/transit/key.tsx')),
  route('app', '/secrets/transit/:mount/use/:name/:tab', () => import('./pages/transit/use.tsx')),

  route('app', '/secrets/pki/:mount/:tab', () => import('./pages/pki/engine.tsx')),
  route(
    'app',
    ['/secrets/pki/:mount/new/:tab', '/secrets/pki/:mount/new/:tab/:name'],
    () => import('./pages/pki/order.tsx'),
  ),
  route('app', '/secrets/pki/:mount/issuer/:name', () => import('./pages/pki/issuer.tsx')),
  route('app', '/secrets/pki/:mount/role/:name', () => import('./pages/pki/role.tsx')),
  route('app', '/secrets/pki/:mount/certificate/:name', () => import('./pages/pki/certificate.tsx')),

  // Access.
  route('app', '/auth', () => import('./pages/auth/auth.tsx')),
  route('app', '/auth/enable', () => import('./pages/auth/enable.tsx')),
  route('app', '/auth/locked', () => import('./pages/auth/locked.tsx')),
  route('app', ['/auth/mount/:mount', '/auth/mount/:mount/:tab'], () => import('./pages/auth/mount.tsx')),
  route('app', '/auth/mount/:mount/:tab/create', () => import('./pages/auth/create-entry.tsx')),
  route('app', '/auth/mount/:mount/:tab/edit/:name', () => import('./pages/auth/entry.tsx')),
  route('app', ['/identity', '/identity/:tab'], () => import('./pages/identity/members.tsx')),
  route('app', '/identity/:tab/create', () => import('./pages/identity/create.tsx')),
  route('app', '/identity/:tab/show/:name', () => import('./pages/identity/member.tsx')),
  route('app', '/mfa', () => import('./pages/mfa/mfa.tsx')),
  route('app', ['/mfa/methods/create', '/mfa/methods/edit/:name'], () => import('./pages/mfa/method.tsx')),
  route(
    'app',
    ['/mfa/enforcements/create', '/mfa/enforcements/edit/:name'],
    () => import('./pages/mfa/enforcement.tsx'),
  ),
  route('app', '/mfa-setup', () => import('./pages/mfa/setup.tsx')),
  route('app', ['/oidc', '/oidc/:tab'], () => import('./pages/oidc/list.tsx')),
  route('app', '/oidc/:tab/create', () => import('./pages/oidc/create.tsx')),
  route('app', '/oidc/:tab/show/:name', () => import('./pages/oidc/item.tsx')),
  route('app', '/policies', () => import('./pages/policies/policies.tsx')),
  route('app', '/policies/create', () => import('./pages/policies/create.tsx')),
  route('app', '/policies/edit/*', () => import('./pages/policies/edit.tsx')),
  route('app', '/policies/show/*', () => import('./pages/policies/policy.tsx')),
  route('app', '/namespaces', () => import('./pages/namespaces/namespaces.tsx')),
  route('app', '/namespaces/create', () => import('./pages/namespaces/create.tsx')),
  route('app', '/namespaces/show/:name', () => import('./pages/namespaces/namespace.tsx')),
  route('app', '/tokens', () => import('./pages/tokens/tokens.tsx')),
  route('app', '/tokens/create', () => import('./pages/tokens/create.tsx')),
  route('app', '/tokens/lookup', () => import('./pages/tokens/lookup.tsx')),
  route('app', '/tokens/accessor/:name', () => import('./pages/tokens/accessor.tsx')),
  route('app', '/tokens/roles', () => import('./pages/tokens/roles.tsx')),
  route('app', '/tokens/roles/create', () => import('./pages/tokens/create-role.tsx')),
  route('app', '/tokens/roles/edit/:name', () => import('./pages/tokens/role.tsx')),
  route('app', ['/quotas', '/quotas/:tab'], () => import('./pages/quotas/quotas.tsx')),
  route('app', '/quotas/:tab/create', () => import('./pages/quotas/create.tsx')),
  route('app', '/quotas/:tab/edit/:name', () => import('./pages/quotas/quota.tsx')),
  route('app', ['/leases', '/leases/list/*'], () => import('./pages/leases/leases.tsx')),
  route('app', '/leases/show/*', () => import('./pages/leases/lease.tsx')),

  // Tools.
  route('app', '/tools/wrap', () => import('./pages/tools/wrap.tsx')),
  route('app', '/tools/unwrap', () => import('./pages/tools/unwrap.tsx')),
  route('app', '/tools/lookup', () => import('./pages/tools/lookup.tsx')),
  route('app', '/tools/rewrap', () => import('./pages/tools/rewrap.tsx')),
  route('app', '/cubbyhole', () => import('./pages/tools/cubbyhole.tsx')),
  route('app', '/console', () => import('./pages/tools/console.tsx')),

  // Auditing.
  route('app', '/audit', () => import('./pages/audit/audit.tsx')),
  route('app', '/audit/enable', () => import('./pages/audit/enable.tsx')),
].flat();

/** The routes of one page. */
function route(
  screen: RouteEntry['screen'],
  paths: string | readonly string[],
  load: () => Promise<{ readonly default: ComponentType }>,
): readonly RouteEntry[] {
  const page = lazyPage(load);
  return [paths].flat().map((path) => ({ path, screen, page }));
}
