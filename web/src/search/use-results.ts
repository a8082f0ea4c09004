/** Search results for a query: pages, mounts and policies immediately, and secrets as the server finds them. */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysPoliciesAcl } from '@holdfast/api/endpoints/sys-policies';
import { Database, FileKey, FileText, LogIn, type LucideIcon, Search } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import { aclStore } from '../api/acl-store.ts';
import { isPattern } from '../api/granted-names.ts';
import { reaches } from '../api/reach.ts';
import { useAcl } from '../api/use-acl.ts';
import { useRead } from '../api/use-read.ts';
import { type SearchState, useSearch } from '../api/use-search.ts';
import { list } from '../cluster/json-fields.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { NAVIGATION, REPLICATION } from '../navigation.ts';
import { grantedItems } from '../pages/overview/granted-items.ts';
import { mayOpen } from '../pages/replication/area-pages.ts';
import { usePagesOf } from '../pages/replication/use-pages-of.ts';
import { landingRouteOf } from '../pages/secrets/collections.ts';
import { mayOpenMatch } from '../pages/secrets/granted-paths.ts';
import { isBuiltIn, mayOpenMethod, mountTypeLabel, parseMounts } from '../pages/secrets/mounts.ts';
import { TASKS } from '../pages/tasks/catalog.ts';
import { authMountRoute, mountRoute, policyRoute, secretRoute } from '../route-paths.ts';
import { useStore } from '../session/use-store.ts';
import { useOffered } from '../shell/use-offered.ts';
import { type Named, ranked } from './ranking.ts';

export type Result = Named & {
  readonly to: string;
  readonly icon: LucideIcon;
  /** What kind of thing it is. */
  readonly kind: string;
};

const SHOWN_MAX = 12;
const SECRETS_MAX = 20;
const TYPING_MS = 150;

export function useResults(typed: string): {
  readonly results: readonly Result[];
  readonly secrets: SearchState;
} {
  const isLoggedIn = useCluster().screen === 'app';
  const acl = useAcl();
  const query = typed.trim();
  const [debouncedQuery, setDebouncedQuery] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setDebouncedQuery(query), TYPING_MS);
    return () => clearTimeout(timer);
  }, [query]);
  const answered = useSearch(isLoggedIn ? debouncedQuery : '', '', SECRETS_MAX);
  const secrets: SearchState =
    debouncedQuery === query || !isLoggedIn ? answered : { matches: [], state: 'searching' };
  const known = ranked([...usePages(), ...useMounts(isLoggedIn), ...usePolicies(isLoggedIn)], query);
  // Secrets come last, so that their arrival does not move what Enter would open.
  const found = secrets.matches
    .filter((match) => mayOpenMatch(acl, match))
    .map(({ mount, path }) => ({
      to: secretRoute(mount, path),
      label: mount + path,
      icon: FileKey,
      kind: 'Secret',
    }));
  const all = {
    to: `/secrets/search?${new URLSearchParams({ q: query })}`,
    label: `All secrets that match "${query}"`,
    icon: Search,
    kind: 'Page',
  };
  const hasMore = query !== '' && (secrets.state === 'searching' || secrets.state === 'full');
  const first = known.slice(0, SHOWN_MAX);
  const others = found.filter(({ to }) => !first.some((result) => result.to === to));
  return { results: [...first, ...others, ...(hasMore ? [all] : [])], secrets };
}

function usePages(): readonly Result[] {
  const { screen } = useCluster();
  const isOffered = useOffered();
  const acl = useStore(aclStore);
  const ofReplication = (['dr', 'performance'] as const)
    .flatMap(usePagesOf())
    .filter((page) => mayOpen(page, acl))
    .map(({ to, label, words = '' }) => ({
      to,
      label,
      icon: REPLICATION.icon,
      kind: 'Replication',
      words: `replication ${words}`,
    }));
  if (screen !== 'app') return ofReplication;
  return [
    ...NAVIGATION.flatMap(({ entries }) => entries.filter(isOffered)).map((entry) => ({
      ...entry,
      kind: 'Page',
    })),
    ...TASKS.filter(isOffered).map(({ to, title, text, icon }) => ({
      to,
      label: title,
      words: text,
      icon,
      kind: 'Task',
    })),
    ...(isOffered(REPLICATION) ? ofReplication : []),
  ];
}

function useMounts(when: boolean): readonly Result[] {
  const { answer } = useRead(sysInternalUiMounts, {}, { when });
  const acl = useAcl();
  const granted = useMemo(
    () => parseMounts(answer?.data['secret']).flatMap((mount) => grantedItems(acl, mount)),
    [acl, answer],
  );
  const of = (table: string) => parseMounts(answer?.data[table]).filter(({ type }) => !isBuiltIn(type));
  return [
    ...of('secret').map((mount) => ({
      to: landingRouteOf(acl, mount) ?? mountRoute(mount.path),
      label: mount.path,
      words: `${mount.type} ${mount.description}`,
      icon: Database,
      kind: mountTypeLabel(mount),
    })),
    // The server's search finds only what can be listed, and no roles.
    ...granted
      .filter(({ name }) => name !== '' && !isPattern(name))
      .map(({ to, mount, name, kind }) => ({ to, label: mount.path + name, icon: FileKey, kind })),
    ...of('auth')
      .filter((mount) => mayOpenMethod(acl, mount))
      .map((mount) => ({
        to: authMountRoute(mount.path),
        label: mount.path,
        words: `auth/${mount.path} ${mount.type} ${mount.description}`,
        icon: LogIn,
        kind: 'Auth method',
      })),
  ];
}

function usePolicies(isLoggedIn: boolean): readonly Result[] {
  const acl = useStore(aclStore);
  const when = isLoggedIn && (acl === undefined || reaches(acl, { path: 'sys/policies/acl' }));
  const { answer } = useRead(sysPoliciesAcl, {}, { operation: 'list', when });
  return list(answer?.data['keys'])
    .map(String)
    .filter((name) => name !== 'root')
    .map((name) => ({ to: policyRoute(name), label: name, words: 'policy', icon: FileText, kind: 'Policy' }));
}
