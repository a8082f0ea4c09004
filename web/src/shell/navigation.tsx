/** The sidebar: the pages on which the session's token may do something, or those of a cluster that takes no logins. */
import { sysInternalUiResultantAcl } from '@holdfast/api/endpoints/sys-internal';
import { useEffect, useRef } from 'react';
import { Link, useLocation } from 'wouter';
import { aclStore, UNRESTRICTED } from '../api/acl-store.ts';
import { isDenied } from '../api/denied.ts';
import { useOwnRights } from '../api/use-own-rights.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { lazyPage } from '../lazy-page.tsx';
import { isHere, NAVIGATION, type NavigationEntry, type NavigationGroup } from '../navigation.ts';
import { useStore } from '../session/use-store.ts';
import { useOffered } from './use-offered.ts';

type Props = {
  /** Whether the sidebar is expanded. It applies only on a phone. */
  readonly isOpen: boolean;
  readonly onLeave: () => void;
};

const ReplicationGroups = lazyPage<Pick<Props, 'onLeave'>>(() => import('./replication-groups.tsx'));

export function Navigation({ isOpen, onLeave }: Props) {
  const { screen } = useCluster();
  return (
    <nav
      id="navigation"
      aria-label={screen === 'app' ? 'Areas' : 'Replication pages'}
      className={isOpen ? 'side open' : 'side'}
    >
      <div className="side-groups">
        {screen === 'app' ? (
          <PermittedGroups onLeave={onLeave} />
        ) : (
          <ErrorBoundary resetKey={screen}>
            <ReplicationGroups onLeave={onLeave} />
          </ErrorBoundary>
        )}
      </div>
    </nav>
  );
}

function PermittedGroups({ onLeave }: Pick<Props, 'onLeave'>) {
  const isKnown = useAclReading();
  const offers = useOffered();
  const isOffered = (entry: NavigationEntry) => (isKnown || entry.needs === undefined) && offers(entry);
  return NAVIGATION.map((group) => (
    <Group key={group.label ?? ''} {...group} entries={group.entries.filter(isOffered)} onLeave={onLeave} />
  ));
}

function Group({ label, entries, onLeave }: NavigationGroup & Pick<Props, 'onLeave'>) {
  const [path] = useLocation();
  if (entries.length === 0) return null;
  return (
    <div>
      {label !== undefined && <h2>{label}</h2>}
      <ul>
        {entries.map((entry) => (
          <li key={entry.to}>
            <Link href={entry.to} aria-current={isHere(entry, path) ? 'page' : undefined} onClick={onLeave}>
              <entry.icon />
              {entry.label}
            </Link>
          </li>
        ))}
      </ul>
    </div>
  );
}

/**
 * Reads the token's ACL rules into `aclStore`, and returns whether they are there. A token may have a use limit, so they are read
 * only once per namespace, and on each return to the overview. If the token may not read them, they are estimated. That leaves
 * denied requests in the audit log, so it is not repeated.
 */
function useAclReading(): boolean {
  const { answer, error, again } = useOwnRights(sysInternalUiResultantAcl);
  const isHome = useLocation()[0] === '/';
  const wasAway = useRef(false);
  useEffect(() => {
    const acl = aclStore.get();
    if (isHome && wasAway.current && acl !== undefined && acl['estimated'] !== true) again();
    wasAway.current = !isHome;
  }, [isHome, again]);
  useEffect(() => {
    let isCurrent = true;
    if (isDenied(error)) {
      void import('./estimated-acl.ts')
        .then(({ estimateAcl }) => estimateAcl())
        .catch(() => UNRESTRICTED)
        .then((acl) => isCurrent && aclStore.set(acl));
    } else aclStore.set(answer?.data ?? (error === undefined ? undefined : UNRESTRICTED));
    return () => {
      isCurrent = false;
    };
  }, [answer, error]);
  useEffect(() => () => aclStore.set(undefined), []);
  return useStore(aclStore) !== undefined;
}
