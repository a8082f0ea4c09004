import { aclStore } from '../api/acl-store.ts';
import { reaches } from '../api/reach.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import type { NavigationEntry } from '../navigation.ts';
import { useNamespace, useStore } from '../session/use-store.ts';

type Conditions = Pick<NavigationEntry, 'needs' | 'storage' | 'rootOnly'>;

/** Whether a page is of use to this token, in this namespace, on this server. */
export function useOffered(): (page: Conditions) => boolean {
  const acl = useStore(aclStore);
  const { seal } = useCluster();
  const isInRoot = useNamespace() === '';
  return ({ needs, storage, rootOnly }) =>
    (rootOnly === undefined || isInRoot) &&
    (storage === undefined || storage === seal?.storage) &&
    (needs === undefined || acl === undefined || needs.some((area) => reaches(acl, area)));
}
