/**
 * The pages of the Replication section, and the conditions under which each is shown. `ENTRY_GROUPS` sets the order of the
 * navigation. Search offers the same pages. An `Area` describes the API access that a page needs. Pure.
 */
import type { Area } from './api/reach.ts';
import type { Screen } from './cluster/screen.ts';

export type ReplicationPage = {
  readonly to: string;
  /** Its full name, in search results and in the browser's tab. */
  readonly label: string;
  /** Other words by which the search finds it. */
  readonly words?: string;
  /** The cluster states in which the page exists: `app` (logged in), `dr-secondary` or `fenced`. */
  readonly screens: readonly Screen[];
  readonly type: 'dr' | 'performance';
  /** Its entry in the navigation. Pages that are reached from another page have `below` instead. */
  readonly entry?: Entry;
  /** For a page without its own entry: the navigation entry that is highlighted while it is open. */
  readonly below?: Entry;
  /** Only in these replication modes; in all when absent. */
  readonly modes?: readonly string[];
  /** Only for tokens that reach one of these; for all when absent. */
  readonly needs?: readonly Area[];
  /** Only on a server with this storage type. */
  readonly storage?: string;
  /** True shows the page only on a warm standby, and false never on one. Absent means both. */
  readonly warmStandby?: boolean;
};

/** The replication types, as spelled in API paths, in URLs, and among the fields of `Cluster`. */
export const REPLICATION_TYPES = ['dr', 'performance'] as const;

export const TYPE_TITLES = { dr: 'Disaster Recovery', performance: 'Performance' } as const;

/** Every role and both types have the same groups, in the same order, without the entries that do not apply. */
export const ENTRY_GROUPS = [
  { label: 'Monitor', entries: ['Details', 'Readiness', 'History'] },
  { label: 'Change roles', entries: ['Fail over', 'Switch over', 'Rejoin'] },
  { label: 'Recover', entries: ['Lost writes', 'Reports'] },
  { label: 'Test', entries: ['Drills', 'Doctor'] },
  {
    label: 'Operate',
    entries: [
      'Guided operations',
      'Automatic failover',
      'Source',
      'Secondaries',
      'Operation Token',
      'Promote',
      'Update Primary',
      'Manage',
      'Raft storage',
    ],
  },
] as const;

export type Entry = (typeof ENTRY_GROUPS)[number]['entries'][number];

type Page = Omit<ReplicationPage, 'screens' | 'type'>;

const STRANDED_KEYWORDS = 'put back stranded revived';
const MANAGE_KEYWORDS = 'restart reindex demote disable';

const MANAGE: readonly Area[] = [{ path: 'sys/replication/', change: true }];

/** Returns the access needed for a replication endpoint that requires `sudo`. */
export function sudoArea(type: ReplicationPage['type'], can: 'read' | 'update', path: string): Area {
  return { path: `sys/replication/${type}/${path}`, can, sudo: true };
}

/** The access to each list of the Lost writes page. */
export function lostWritesAreas(type: ReplicationPage['type']): readonly Area[] {
  const lists = ['put-back', 'stranded', ...(type === 'dr' ? ['grace'] : [])];
  return lists.map((path) => sudoArea(type, 'read', path));
}

/** The access needed to generate an activation token. */
export function addSecondaryArea(type: ReplicationPage['type']): Area {
  return sudoArea(type, 'update', 'primary/secondary-token');
}

/** The access to each way of enabling replication. */
export function enableAreas(type: ReplicationPage['type']): readonly Area[] {
  const modes = ['primary', 'secondary', ...(type === 'dr' ? ['source'] : [])];
  return modes.map((mode) => ({ path: `sys/replication/${type}/${mode}/enable`, can: 'update' }));
}

const DR_PRIMARY: readonly Page[] = [
  { to: '/replication/dr', label: 'DR status', entry: 'Details' },
  {
    to: '/replication/dr/secondaries',
    label: 'DR secondaries',
    entry: 'Secondaries',
    modes: ['primary'],
    needs: [{ path: 'sys/replication/dr/primary/' }],
  },
  {
    to: '/replication/dr/secondaries/add',
    label: 'Add a DR secondary',
    below: 'Secondaries',
    modes: ['primary'],
    needs: [addSecondaryArea('dr')],
  },
  {
    to: '/replication/dr/manage',
    label: 'Manage DR replication',
    words: MANAGE_KEYWORDS,
    entry: 'Manage',
    needs: MANAGE,
  },
  {
    to: '/dr/demote',
    label: 'Stop a former primary',
    words: 'split brain',
    below: 'Manage',
    modes: ['primary'],
    needs: MANAGE,
  },
  {
    to: '/replication/dr/recovery',
    label: 'Lost writes',
    words: STRANDED_KEYWORDS,
    entry: 'Lost writes',
    needs: lostWritesAreas('dr'),
    warmStandby: false,
  },
];

const DR_SECONDARY: readonly Page[] = [
  { to: '/dr-secondary', label: 'DR status', entry: 'Details' },
  { to: '/dr-secondary/operation-token', label: 'Operation Token', entry: 'Operation Token' },
  { to: '/dr-secondary/promote', label: 'Promote', entry: 'Promote' },
  {
    to: '/dr-secondary/update-primary',
    label: 'Update Primary',
    entry: 'Update Primary',
    warmStandby: false,
  },
  { to: '/dr-secondary/manage', label: 'Manage DR replication', words: MANAGE_KEYWORDS, entry: 'Manage' },
  { to: '/dr-secondary/raft', label: 'Raft storage', entry: 'Raft storage', storage: 'raft' },
  {
    to: '/dr-secondary/stranded',
    label: 'Lost writes',
    words: STRANDED_KEYWORDS,
    entry: 'Lost writes',
    warmStandby: false,
  },
];

const DR_FENCED: readonly Page[] = [
  { to: '/fenced', label: 'DR status', entry: 'Details' },
  { to: '/fenced/operation-token', label: 'Operation Token', entry: 'Operation Token' },
  { to: '/fenced/manage', label: 'Manage DR replication', words: MANAGE_KEYWORDS, entry: 'Manage' },
  { to: '/fenced/lost-writes', label: 'Lost writes', words: STRANDED_KEYWORDS, entry: 'Lost writes' },
];

const DR_WORKFLOWS: readonly Page[] = [
  {
    to: '/dr/failover',
    label: 'Failover',
    entry: 'Fail over',
    words: 'promote take over outage disaster primary is down',
  },
  {
    to: '/dr/switchover',
    label: 'Switchover',
    entry: 'Switch over',
    words: 'planned maintenance swap roles',
  },
  {
    to: '/dr/follow',
    label: 'Rejoin the primary',
    entry: 'Rejoin',
    words: 'follow fenced old former',
    warmStandby: false,
  },
  { to: '/dr/failback', label: 'Failback', below: 'Switch over', warmStandby: false },
];

const DR_EVERY_ROLE: readonly Page[] = [
  { to: '/dr', label: 'DR readiness', entry: 'Readiness' },
  { to: '/dr/history', label: 'DR history', entry: 'History' },
  { to: '/dr/operations', label: 'Guided operations', entry: 'Guided operations' },
  ...DR_WORKFLOWS,
  { to: '/dr/auto-failover', label: 'Automatic failover', entry: 'Automatic failover', warmStandby: false },
  { to: '/dr/source', label: 'Source of the warm standby', entry: 'Source', warmStandby: true },
  { to: '/dr/reports', label: 'Failover reports', entry: 'Reports' },
  {
    to: '/dr/drills',
    label: 'Drills',
    entry: 'Drills',
    needs: [{ path: 'sys/replication/dr/drill/status', can: 'read' }],
  },
  { to: '/dr/doctor', label: 'DR doctor', entry: 'Doctor', needs: [sudoArea('dr', 'update', 'doctor')] },
];

const PERFORMANCE: readonly Page[] = [
  { to: '/replication/performance', label: 'Performance status', entry: 'Details' },
  { to: '/replication/performance/history', label: 'Performance history', entry: 'History' },
  {
    to: '/replication/performance/secondaries',
    label: 'Performance secondaries',
    entry: 'Secondaries',
    modes: ['primary'],
    needs: [{ path: 'sys/replication/performance/primary/' }],
  },
  {
    to: '/replication/performance/secondaries/add',
    label: 'Add a performance secondary',
    below: 'Secondaries',
    modes: ['primary'],
    needs: [addSecondaryArea('performance')],
  },
  {
    to: '/replication/performance/manage',
    label: 'Manage performance replication',
    entry: 'Manage',
    needs: MANAGE,
  },
  {
    to: '/replication/performance/recovery',
    label: 'Performance lost writes',
    entry: 'Lost writes',
    modes: ['primary', 'secondary'],
    needs: lostWritesAreas('performance'),
  },
  {
    to: '/replication/performance/doctor',
    label: 'Performance doctor',
    entry: 'Doctor',
    modes: ['secondary'],
    needs: [sudoArea('performance', 'update', 'doctor')],
  },
];

function withScreens(screens: readonly Screen[], type: ReplicationPage['type'], pages: readonly Page[]) {
  return pages.map((page): ReplicationPage => ({ ...page, screens, type }));
}

export const REPLICATION_PAGES: readonly ReplicationPage[] = [
  ...withScreens(['app'], 'dr', DR_PRIMARY),
  ...withScreens(['dr-secondary'], 'dr', DR_SECONDARY),
  ...withScreens(['fenced'], 'dr', DR_FENCED),
  ...withScreens(['app', 'dr-secondary', 'fenced'], 'dr', DR_EVERY_ROLE),
  ...withScreens(['app'], 'performance', PERFORMANCE),
];
