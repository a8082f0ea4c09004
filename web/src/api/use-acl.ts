import { useStore } from '../session/use-store.ts';
import { aclStore, UNRESTRICTED } from './acl-store.ts';
import type { Json } from './call.ts';

/** The rules by which a page chooses what to offer. */
export function useAcl(): Json {
  return useStore(aclStore) ?? UNRESTRICTED;
}
