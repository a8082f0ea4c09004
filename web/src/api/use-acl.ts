import { useStore } from '../session/use-store.ts';
import { aclStore, UNRESTRICTED } from './acl-store.ts';
import type { Json } from './call.ts';

/**
 * Returns the ACL rules of the session's token, by which a page chooses what to offer. While they are unknown, it returns rules
 * that allow everything.
 */
export function useAcl(): Json {
  return useStore(aclStore) ?? UNRESTRICTED;
}
