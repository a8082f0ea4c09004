/**
 * Lists all stranded sets that a cluster can read: its own, and on a DR or performance primary those of its connected
 * secondaries.
 */

import { Fault } from '../../base/refusal.ts';
import type { Dr } from '../dr/dr.ts';
import { listSecondaries } from '../dr/known-secondaries.ts';
import { awaitsFormerPrimary, loadPromotion } from '../performance/fencing/promotion.ts';
import type { Performance } from '../performance/performance.ts';
import { SECONDARIES } from '../performance/rows.ts';
import { ownStrandedRows, type StrandedRows, setsIn } from '../skeleton/stranded/rows.ts';
import type { StrandedSet } from '../skeleton/stranded/set.ts';
import { recordStrandedCount } from './facts/former-primary.ts';

/** A stranded set, and the cluster that holds it. */
export type LocatedStrandedSet = {
  readonly set: StrandedSet;
  /** The ID of the secondary that holds the set; '' for this cluster. */
  readonly keeper: string;
  readonly rows: StrandedRows;
  /** Only the WAL entries up to this index count as its writes. See `beforeCopy`. */
  readonly upTo?: number;
};

/** The stranded sets that were found, and the reasons why the list may be incomplete. */
export type StrandedSurvey = {
  readonly sets: readonly LocatedStrandedSet[];
  readonly unreachable: readonly { readonly secondary: string; readonly reason: string }[];
  /** This cluster was promoted after a crash, and the former primary has not yet reported its stranded writes. */
  readonly awaitsFormerPrimary: boolean;
  /** The former DR primary has reported stranded writes, and cannot be asked for them now. */
  readonly lacksReportedSet: boolean;
};

/**
 * Lists the stranded sets. A quarantined set holds the entries that a Merkle sync replaced, until the primary has verified its
 * own data. It is included only if its full ID is given.
 */
export async function surveyStranded(
  dr: Dr,
  performance: Performance,
  quarantinedId?: string,
): Promise<StrandedSurvey> {
  const { barrier } = dr.deps;
  const primary = dr.roles.primary();
  // Read first: a former primary that follows this cluster has already saved its set.
  const following = dr.guard.following();
  const row = dr.state.row();
  const former = row.mode === 'primary' ? row.formerly?.primaryClusterId : undefined;
  const promotion = await recordStrandedCount(dr);
  const sets = await locatedSetsOf('', ownStrandedRows(barrier), quarantinedId);
  const unreachable: { secondary: string; reason: string }[] = [];
  const collectSets = async (id: string, rows: () => StrandedRows) => {
    try {
      sets.push(...(await locatedSetsOf(id, rows(), quarantinedId)));
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      unreachable.push({ secondary: id, reason: error.message });
    }
  };
  let isFormerAway = false;
  for (const { id, proves, usedBy } of await barrier.read(listSecondaries)) {
    if (primary === undefined || proves !== true) continue;
    // Skip the old registration of a cluster that has rejoined under a new secondary ID.
    if (following.some((other) => other.clusterId === usedBy && other.id !== id)) continue;
    await collectSets(id, () => primary.strandedRows(id));
    isFormerAway ||= usedBy === former && unreachable.at(-1)?.secondary === id;
  }
  const role = performance.roles.running();
  const lastPromotion = role?.kind === 'primary' ? await barrier.read(loadPromotion) : undefined;
  if (role?.kind === 'primary') {
    for (const { id, usedBy } of await barrier.read((tx) => SECONDARIES.list(tx)))
      if (usedBy !== undefined) await collectSets(id, () => role.server.sessions.strandedRows(id));
  }
  return {
    // Remove duplicates: two clusters that stopped at the same WAL entry save the same set.
    sets: sets.filter(({ set }, at) => sets.findIndex((other) => other.set.id === set.id) === at),
    unreachable,
    lacksReportedSet: isFormerAway && (promotion?.strandedKept ?? 0) > 0,
    awaitsFormerPrimary:
      awaitsFormerPrimary(lastPromotion) ||
      (promotion?.planned === false &&
        promotion.strandedRecords === undefined &&
        !following.some(({ clusterId }) => clusterId === former)),
  };
}

/**
 * Returns a text that changes whenever a survey may find a new set, and is empty on a cluster that has none to expect. It asks no
 * other cluster.
 */
export async function strandedNews(dr: Dr, performance: Performance): Promise<string> {
  const row = dr.state.row();
  const wasPromoted = row.mode === 'primary' && row.formerly !== undefined;
  const news = dr.state
    .sessions()
    .filter(({ connected, strandedRecords }) => connected && (wasPromoted || strandedRecords > 0))
    .map(({ id, phase, strandedRecords }) => `${id} ${phase} ${strandedRecords}`);
  if (dr.stranded.sets() > 0) news.push(`${dr.stranded.sets()} ${dr.stranded.records()}`);
  const role = performance.roles.running();
  if (role?.kind === 'primary' && (await dr.deps.barrier.read(loadPromotion)) !== undefined) {
    const connected = role.server.sessions.views().filter((view) => view.connected);
    news.push(
      'promoted',
      ...connected.map(({ hello, applied }) => `${hello.secondaryId} ${applied !== undefined}`),
    );
  }
  return news.join();
}

async function locatedSetsOf(
  keeper: string,
  rows: StrandedRows,
  quarantinedId: string | undefined,
): Promise<LocatedStrandedSet[]> {
  return (await setsIn(rows, quarantinedId)).map((set) => ({ set, keeper, rows }));
}
