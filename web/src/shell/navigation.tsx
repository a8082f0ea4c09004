/** Where one can go: the pages on which the session's token may do something. */
import { sysInternalUiResultantAcl } from '@holdfast/api/endpoints/sys-internal';
import { useEffect } from 'react';
import { Link } from 'wouter';
import { aclStore } from '../api/acl-store.ts';
import { reaches } from '../api/reach.ts';
import { useOwnRights } from '../api/use-own-rights.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { isHere, NAVIGATION, type NavigationEntry } from '../navigation.ts';
import { useNamespace } from '../session/use-store.ts';

export function Navigation({
  isOpen,
  path,
  onLeave,
}: {
  /** On a phone. */
  readonly isOpen: boolean;
  readonly path: string;
  readonly onLeave: () => void;
}) {
  // Once: a token may be good for few requests, and the server refuses what it must when policies change.
  const { answer } = useOwnRights(sysInternalUiResultantAcl);
  useEffect(() => {
    aclStore.set(answer?.data);
    return () => aclStore.set(undefined);
  }, [answer]);
  const { seal } = useCluster();
  const isInRoot = useNamespace() === '';
  const isFor = ({ needs, storage, rootOnly }: NavigationEntry): boolean =>
    (rootOnly === undefined || isInRoot) &&
    (storage === undefined || storage === seal?.storage) &&
    (needs === undefined || answer === undefined || needs.some((area) => reaches(answer.data, area)));
  const groups = NAVIGATION.map((group) => ({ ...group, entries: group.entries.filter(isFor) }));
  return (
    <nav id="navigation" aria-label="Areas" className={isOpen ? 'side open' : 'side'}>
      {groups
        .filter(({ entries }) => entries.length > 0)
        .map((group) => (
          <div key={group.label} className="side-group">
            <h2>{group.label === 'Cluster' && !isInRoot ? 'Namespace' : group.label}</h2>
            <ul>
              {group.entries.map((entry) => (
                <li key={entry.to}>
                  <Link
                    href={entry.to}
                    aria-current={isHere(entry, path) ? 'page' : undefined}
                    onClick={onLeave}
                  >
                    {entry.label}
                  </Link>
                </li>
              ))}
            </ul>
          </div>
        ))}
    </nav>
  );
}
