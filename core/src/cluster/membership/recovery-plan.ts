/**
 * Chooses the commit log and the store from which a Raft cluster continues after it has lost its quorum. A swap is a commit that
 * replaces all data, as in a restore; its files do not pass through the log. The log is also trimmed, so the most recent log is
 * useful only with a store that it can be applied to. Pure.
 */

/** A stopped member's store. `prepared` is the swap whose files it has, and `time` that of its last write. */
export type StoreSummary = {
  readonly applied: number;
  readonly prepared?: string | undefined;
  readonly isDamaged: boolean;
  readonly time: number;
};

/**
 * A commit that a store cannot apply: a damaged one, or a swap whose files the store lacks. The ID is '' if the log begins within
 * the swap.
 */
export type Obstacle = { readonly sequence: number; readonly swapId?: string | undefined };

/** A stopped member's commit log. The obstacles are in order. */
export type LogSummary = {
  readonly oldest: number;
  readonly last: number;
  readonly obstacles: readonly Obstacle[];
};

/** A member's log and store. Either is absent if it is lost. */
export type Holdings = { readonly log?: LogSummary | undefined; readonly store?: StoreSummary | undefined };

/** A surviving member. `end` is the last entry of its Raft log. */
export type Survivor = Holdings & {
  readonly id: string;
  readonly end: { readonly term: number; readonly index: number };
};

export type RecoveryPlan = {
  /** The node from whose Raft member the new cluster starts, as its only member. It starts a new member if it has no log. */
  readonly leader: Survivor;
  /** The ID of the node whose store is used. */
  readonly source: string;
  readonly store: StoreSummary;
  /** The last commit of the recovered cluster, and the last that any survivor knows of. */
  readonly last: number;
  readonly known: number;
};

/** The last commit that `store` gets from `log`, or has already. */
export function lastReachableCommit(
  { applied, prepared }: StoreSummary,
  log: LogSummary | undefined,
): number {
  if (log === undefined || applied >= log.last || applied + 1 < log.oldest) return applied;
  const obstacle = log.obstacles.find(
    ({ sequence, swapId }) =>
      sequence > applied && (prepared === undefined || (swapId !== '' && swapId !== prepared)),
  );
  return obstacle === undefined ? log.last : obstacle.sequence - 1;
}

/** Plans the recovery. Every survivor computes the same plan. Undefined if none has a store. */
export function planRecovery(survivors: readonly Survivor[]): RecoveryPlan | undefined {
  const withLog = survivors.filter(({ log }) => log !== undefined);
  const term = Math.max(...withLog.map(({ end }) => end.term));
  // A log of an earlier term may end with commits that the cluster has replaced. Its length says nothing.
  const recent = withLog.filter(({ end }) => end.term === term);
  const known = Math.max(
    ...recent.map(({ log }) => log?.last ?? 0),
    ...survivors.map(({ store }) => store?.applied ?? 0),
  );
  const plans = survivors.flatMap((source) => {
    const { id, store } = source;
    return (recent.length > 0 ? recent : [source]).flatMap((leader) =>
      store === undefined
        ? []
        : [{ leader, source: id, store, known, last: lastReachableCommit(store, leader.log) }],
    );
  });
  const isOwn = ({ leader, source }: RecoveryPlan) => Number(leader.id === source);
  return plans.sort(
    (a, b) =>
      b.last - a.last ||
      Number(a.store.isDamaged) - Number(b.store.isDamaged) ||
      b.leader.end.index - a.leader.end.index ||
      isOwn(b) - isOwn(a) ||
      (`${a.leader.id} ${a.source}` < `${b.leader.id} ${b.source}` ? -1 : 1),
  )[0];
}
