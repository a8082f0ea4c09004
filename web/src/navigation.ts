/** The entries of the navigation, in order. A page for daily work gets its line here and its URL in `routes.tsx`. */
import {
  ArchiveRestore,
  ArrowLeftRight,
  Boxes,
  FileKey,
  FileText,
  Gauge,
  Globe,
  Inbox,
  KeyRound,
  LayoutDashboard,
  ListChecks,
  Lock,
  LogIn,
  type LucideIcon,
  Package,
  ScrollText,
  Server,
  Smartphone,
  SquareTerminal,
  Timer,
  Users,
} from 'lucide-react';
import { ANY_SUFFIX, type Area, listing, mounting } from './api/reach.ts';

export type NavigationEntry = {
  readonly to: string;
  readonly label: string;
  readonly icon: LucideIcon;
  /** Other words by which the search finds it. */
  readonly words?: string;
  /** Also marked as current on pages below these. */
  readonly also?: readonly string[];
  /** The entry is shown only to a token with access to one of these API areas, or to all tokens if this is absent. */
  readonly needs?: readonly Area[];
  /** It manages the whole cluster, so no other namespace has it. */
  readonly rootOnly?: true;
  /** Only on a server with this storage type. */
  readonly storage?: string;
};

/** The first group has no label. */
export type NavigationGroup = { readonly label?: string; readonly entries: readonly NavigationEntry[] };

export const REPLICATION: NavigationEntry = {
  to: '/replication',
  label: 'Replication',
  icon: ArrowLeftRight,
  words: 'disaster recovery dr performance',
  also: ['/dr'],
  needs: [{ path: 'sys/replication/', without: 'sys/replication/status' }],
  rootOnly: true,
};

/** The access that each tab of the Tokens page requires. */
export const TOKEN_AREAS = {
  all: [{ path: 'auth/token/accessors/', can: 'list', sudo: true }],
  create: [{ path: 'auth/token/create', change: true }],
  lookup: [{ path: 'auth/token/lookup', change: true, without: 'auth/token/lookup-self' }],
  roles: listing('auth/token/roles/'),
} as const;

/** Matches the paths below `auth/` that are neither a role nor a wildcard that may cover one. */
const NO_ROLE = new RegExp(`^(?!.*(?:/role/[^/]*|${ANY_SUFFIX})$)|/(?:users|groups|certs)/`);

/** The access needed to grant logins: writing a policy, and the role that gets it. */
export const GRANTING_LOGINS: Area = {
  path: 'sys/policies/acl/',
  change: true,
  along: { path: 'auth/', without: 'auth/token/', except: NO_ROLE, change: true },
};

export const NAVIGATION: readonly NavigationGroup[] = [
  {
    entries: [
      { to: '/', label: 'Overview', icon: LayoutDashboard, words: 'home dashboard' },
      {
        to: '/tasks',
        label: 'Tasks',
        icon: ListChecks,
        words: 'guided setup get started',
        needs: [
          GRANTING_LOGINS,
          mounting('mounts'),
          { path: 'sys/replication/dr/primary/', change: true },
          { path: 'sys/replication/dr/backup/', change: true },
          { path: 'sys/replication/dr/drill/', change: true },
          { path: 'sys/replication/performance/primary/', change: true },
        ],
      },
      { to: '/secrets', label: 'Secrets', icon: FileKey, words: 'engines mounts' },
    ],
  },
  {
    label: 'Cluster',
    entries: [
      REPLICATION,
      {
        to: '/backups',
        label: 'Backups',
        icon: ArchiveRestore,
        words: 'restore point-in-time recovery',
        rootOnly: true,
        needs: [{ path: 'sys/replication/dr/backup/status', can: 'read' }],
      },
      {
        to: '/storage/raft',
        label: 'Raft storage',
        icon: Server,
        words: 'peers nodes quorum snapshot step down migrate vault openbao',
        rootOnly: true,
        needs: [{ path: 'sys/storage/raft/configuration', can: 'read' }],
        storage: 'raft',
      },
      {
        to: '/seal',
        label: 'Seal',
        icon: Lock,
        words: 'rekey rotate root encryption key migration unseal',
        rootOnly: true,
        needs: [
          { path: 'sys/rekey' },
          { path: 'sys/seal', can: 'update' },
          { path: 'sys/rotate' },
          { path: 'sys/key-status' },
        ],
      },
      {
        to: '/audit',
        label: 'Audit devices',
        icon: ScrollText,
        words: 'log',
        rootOnly: true,
        needs: [{ path: 'sys/audit', can: 'read', sudo: true }],
      },
    ],
  },
  {
    label: 'Access',
    entries: [
      {
        to: '/auth',
        label: 'Auth methods',
        icon: LogIn,
        words: 'login users roles',
        needs: [{ path: 'sys/auth' }, { path: 'auth/', without: 'auth/token/' }],
      },
      {
        to: '/policies',
        label: 'Policies',
        icon: FileText,
        words: 'acl policy',
        needs: [...listing('sys/policies/acl/'), { path: 'sys/policies/acl/' }],
      },
      {
        to: '/tokens',
        label: 'Tokens',
        icon: KeyRound,
        words: 'accessors',
        needs: Object.values(TOKEN_AREAS).flat(),
      },
      {
        to: '/identity',
        label: 'Identity',
        icon: Users,
        words: 'entities groups aliases',
        needs: listing('identity/entity/id/', 'identity/group/id/'),
      },
      {
        to: '/mfa',
        label: 'Login MFA',
        icon: Smartphone,
        words: 'totp second factor',
        needs: listing('identity/mfa/method/totp/', 'identity/mfa/login-enforcement/'),
      },
      { to: '/oidc', label: 'OIDC provider', icon: Globe, needs: listing('identity/oidc/client/') },
      { to: '/namespaces', label: 'Namespaces', icon: Boxes, needs: listing('sys/namespaces/') },
      { to: '/leases', label: 'Leases', icon: Timer, needs: [leasesArea()] },
      {
        to: '/quotas',
        label: 'Quotas',
        icon: Gauge,
        words: 'rate limit',
        needs: listing('sys/quotas/rate-limit/', 'sys/quotas/lease-count/'),
      },
    ],
  },
  {
    label: 'Tools',
    entries: [
      { to: '/console', label: 'Console', icon: SquareTerminal, words: 'cli terminal read write list' },
      {
        to: '/tools/wrap',
        label: 'Wrapping',
        icon: Package,
        words: 'wrap unwrap lookup rewrap',
        also: ['/tools'],
        needs: [{ path: 'sys/wrapping/' }],
      },
      { to: '/cubbyhole', label: 'Cubbyhole', icon: Inbox, needs: listing('cubbyhole/') },
    ],
  },
];

/** The entries for operating the cluster, which exist only in the root namespace. */
export const CLUSTER_ENTRIES = NAVIGATION.flatMap(({ entries }) => entries).filter(
  ({ rootOnly }) => rootOnly,
);

/** Whether `path` lies at or below an entry. */
export function isHere(entry: NavigationEntry, path: string): boolean {
  if (entry.to === '/') return path === '/';
  return [entry.to, ...(entry.also ?? [])].some((route) => path === route || path.startsWith(`${route}/`));
}

export function isRootOnlyPage(path: string): boolean {
  return CLUSTER_ENTRIES.some((entry) => isHere(entry, path));
}

/** The access needed to list the leases below `prefix`. */
export function leasesArea(prefix = ''): Area {
  return { path: `sys/leases/lookup/${prefix}`, can: 'list', sudo: true };
}
