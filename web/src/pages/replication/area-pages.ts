/** Selects the pages of the Replication section for a cluster's state, and finds the page for a URL. Pure. */
import { reaches } from '../../api/reach.ts';
import type { Screen } from '../../cluster/screen.ts';
import { ENTRY_GROUPS, REPLICATION_PAGES, type ReplicationPage } from '../../replication-pages.ts';

type Type = ReplicationPage['type'];

type ClusterState = {
  readonly screen: Screen;
  readonly mode: string | undefined;
  readonly storage: string | undefined;
  readonly warmStandby?: boolean;
};

/** Maps a URL that is an alias to the URL of the page that it shows. */
function canonical(path: string, type: Type): string {
  if (path === '/replication') return `/replication/${type}`;
  return path === '/replication/dr/stranded' ? '/replication/dr/recovery' : path;
}

/** Returns the page at `path`, or else the page with the longest URL that is a prefix of it. */
export function pageAt(path: string, type: Type): ReplicationPage | undefined {
  const route = canonical(path, type);
  return REPLICATION_PAGES.filter(({ to }) => route === to || route.startsWith(`${to}/`))
    .toSorted((a, b) => b.to.length - a.to.length)
    .at(0);
}

/** Reports whether the user may open a page. `acl` is undefined when no user is logged in. */
export function mayOpen({ needs }: ReplicationPage, acl: Parameters<typeof reaches>[0] | undefined): boolean {
  return acl === undefined || (needs?.some((area) => reaches(acl, area)) ?? true);
}

/**
 * Returns the replication pages for the cluster's state. Before a login a primary has the same pages; those that need a token
 * lead to the login.
 */
export function pagesOf(
  type: Type,
  { screen, mode, storage, warmStandby = false }: ClusterState,
): readonly ReplicationPage[] {
  return REPLICATION_PAGES.filter(
    (page) =>
      page.type === type &&
      page.screens.includes(screen === 'login' ? 'app' : screen) &&
      (page.modes?.includes(mode ?? '') ?? true) &&
      (page.warmStandby ?? warmStandby) === warmStandby &&
      (page.storage === undefined || page.storage === storage),
  );
}

/** Sorts `pages` into the groups of the navigation, and omits the empty groups. */
export function entryGroups(
  pages: readonly ReplicationPage[],
): readonly { readonly label: string; readonly shown: readonly ReplicationPage[] }[] {
  return ENTRY_GROUPS.map(({ label, entries }) => ({
    label,
    shown: entries.flatMap((name) => pages.filter(({ entry }) => entry === name)),
  })).filter(({ shown }) => shown.length > 0);
}
