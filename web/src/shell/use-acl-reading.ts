import { sysInternalUiResultantAcl } from '@holdfast/api/endpoints/sys-internal';
import { useEffect, useRef } from 'react';
import { useLocation } from 'wouter';
import { aclStore, UNRESTRICTED } from '../api/acl-store.ts';
import { isDenied } from '../api/denied.ts';
import { useOwnRights } from '../api/use-own-rights.ts';
import { useStore } from '../session/use-store.ts';

/**
 * Reads the token's ACL rules into `aclStore`, and returns whether they are there. A token may have a use limit, so they are read
 * only once per namespace, and on each return to the overview. If the token may not read them, they are estimated. That leaves
 * denied requests in the audit log, so it is not repeated.
 */
export function useAclReading(): boolean {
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
