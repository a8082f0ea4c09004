/**
 * A Raft member's view of its own store and those of the other members. The store is the node's copy of the data, which it builds
 * by applying the Raft log.
 */
import type { Signal } from '../../../base/env.ts';
import type { StoreStatus } from './store-status.ts';

export const STALE_STORE = 'the data of this Raft node is not up to date';

/** The result of a member's scrub. An 'incomplete' store cannot apply the Raft log. */
export type MemberCheck = 'intact' | 'damaged' | 'incomplete' | 'unknown';

export interface MemberView {
  status(): StoreStatus | undefined;
  /** The store does not follow the log now, so what it says of tokens and policies may be outdated. */
  isStale(): boolean;
  /** The WAL index of the last commit that any member is known to have. */
  committedIndex(): number;
  /** The store is damaged, and a copy from an intact member is going to replace it. */
  awaitsCopy(): boolean;
  /** The members that may still have an intact copy of what is damaged here. */
  untried(): readonly string[];
  /** Starts a scrub on every member. The returned function waits for the results, by node ID. */
  checkAll(): (waitMsMax: number, signal: Signal) => Promise<Readonly<Record<string, MemberCheck>>>;
}
