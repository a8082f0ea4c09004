/** All rules of the session's token: `data` of sys/internal/ui/resultant-acl. Undefined while they are not known. */
import { createStore, type Store } from '../session/store.ts';
import type { Json } from './call.ts';

export const aclStore: Store<Json | undefined> = createStore<Json | undefined>(undefined);

/** The ACL that is assumed while the rules are unknown: everything is offered, and the server enforces the real rules. */
export const UNRESTRICTED: Json = { root: true };
