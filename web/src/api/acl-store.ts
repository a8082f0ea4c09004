/** All rules of the session's token: `data` of sys/internal/ui/resultant-acl. Undefined while they are not known. */
import { createStore, type Store } from '../session/store.ts';
import type { Json } from './call.ts';

export const aclStore: Store<Json | undefined> = createStore<Json | undefined>(undefined);

/** Stands for rules that are not known: everything is offered, and the server refuses what it must. */
export const UNRESTRICTED: Json = { root: true };
