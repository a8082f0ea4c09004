/** The entries of the navigation, in order. A page for daily work gets its line here and its URL in `routes.tsx`. */
import type { Area } from './api/reach.ts';

export type NavigationEntry = {
  readonly to: string;
  readonly label: string;
  /** Also marked as the present place on pages below these. */
  readonly also?: readonly string[];
  /** Only for tokens that reach one of these; for all when absent. */
  readonly needs?: readonly Area[];
  /** It manages the whole cluster, so no other namespace has it. */
  readonly rootOnly?: true;
  /** Only on a server with this storage type. */
  readonly storage?: string;
};

export type NavigationGroup = { readonly label: string; readonly entries: readonly NavigationEntry[] };

export const NAVIGATION: readonly NavigationGroup[] = [
  {
    label: 'Cluster',
    entries: [
      { to: '/', label: 'Overview' },
      { to: '/replication', label: 'Replication', rootOnly: true },
      { to: '/dr', label: 'Readiness', rootOnly: true, needs: [{ path: 'sys/replication/' }] },
      {
        to: '/storage/raft',
        label: 'Raft storage',
        rootOnly: true,
        needs: [{ path: 'sys/storage/raft/' }],
        storage: 'raft',
      },
      { to: '/backups', label: 'Backups', rootOnly: true, needs: [{ path: 'sys/replication/dr/backup/' }] },
      { to: '/seal', label: 'Seal', rootOnly: true, needs: [{ path: 'sys/rekey' }, { path: 'sys/seal' }] },
    ],
  },
  {
    label: 'Data',
    entries: [{ to: '/secrets', label: 'Secrets' }],
  },
  {
    label: 'Access',
    entries: [
      {
        to: '/auth',
        label: 'Auth methods',
        needs: [{ path: 'sys/auth' }, { path: 'auth/', without: 'auth/token/' }],
      },
      {
        to: '/identity',
        label: 'Identity',
        // Everybody may read the entity that they are.
        needs: [
          { path: 'identity/entity/id', without: 'identity/entity/id/' },
          { path: 'identity/group/id', without: 'identity/group/id/' },
        ],
      },
      {
        to: '/mfa',
        label: 'Login MFA',
        needs: [{ path: 'identity/mfa/', without: 'identity/mfa/method/totp/generate' }],
      },
      { to: '/oidc', label: 'OIDC provider', needs: [{ path: 'identity/oidc/client' }] },
      { to: '/policies', label: 'Policies', needs: [{ path: 'sys/polic' }] },
      { to: '/namespaces', label: 'Namespaces', needs: [{ path: 'sys/namespaces' }] },
      { to: '/tokens', label: 'Tokens' },
      { to: '/leases', label: 'Leases', needs: [{ path: 'sys/leases/' }] },
      { to: '/quotas', label: 'Quotas', needs: [{ path: 'sys/quotas/' }] },
    ],
  },
  {
    label: 'Audit',
    entries: [{ to: '/audit', label: 'Audit devices', rootOnly: true, needs: [{ path: 'sys/audit' }] }],
  },
];

/** Whether `path` lies at or below an entry. */
export function isHere(entry: NavigationEntry, path: string): boolean {
  if (entry.to === '/') return path === '/';
  return [entry.to, ...(entry.also ?? [])].some((place) => path === place || path.startsWith(`${place}/`));
}

export function isRootOnlyPage(path: string): boolean {
  return NAVIGATION.some(({ entries }) => entries.some((entry) => entry.rootOnly && isHere(entry, path)));
}
