/**
 * The stored history of automatic failover: the last failover, and the observations, which say what a failover would have done in
 * `observe` mode. The primary and its designated secondary each keep a copy.
 */

import type { LastFailover, Observation } from '@holdfast/api/auto-failover';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';
import { lastPromotion } from '../facts/former-primary.ts';

export type FailoverRecords = {
  readonly lastFailover: LastFailover | null;
  /** Newest first. */
  readonly observations: readonly Observation[];
};

const RECORDS_KEY = 'own/replication/dr/failover-records';
/** The number is limited because every DR status includes them. */
const OBSERVATIONS_MAX = 20;
const NONE: FailoverRecords = { lastFailover: null, observations: [] };

/** Loads the records. They are empty during an initial sync, at whose end the barrier closes briefly. */
export async function readFailoverRecords(dr: DrContext): Promise<FailoverRecords> {
  return dr.state.role() === 'bootstrapping' ? NONE : dr.deps.barrier.read((tx) => load(dr, tx));
}

/** The automatic failover that made this cluster the primary. Undefined after a manual promotion. */
export async function currentFailover(dr: DrContext): Promise<LastFailover | undefined> {
  const { lastFailover } = await readFailoverRecords(dr);
  const promotion = await dr.deps.barrier.read(lastPromotion);
  return lastFailover !== null && lastFailover.epoch === promotion?.epoch.counter ? lastFailover : undefined;
}

export async function saveLastFailover(dr: DrContext, tx: Tx, lastFailover: LastFailover): Promise<void> {
  putJson(tx, RECORDS_KEY, { ...(await load(dr, tx)), setId: setIdOf(dr), lastFailover });
}

/** Stores the observations that are new to this cluster, and adds them to its history. */
export async function addObservations(dr: DrContext, given: readonly Observation[]): Promise<void> {
  const added = await dr.deps.barrier.transact(async (tx) => {
    const kept = await load(dr, tx);
    const isNew = ({ time }: Observation) => !kept.observations.some((one) => one.time === time);
    const observations = [...given.filter(isNew), ...kept.observations]
      .toSorted((one, other) => Date.parse(other.time) - Date.parse(one.time))
      .slice(0, OBSERVATIONS_MAX);
    if (observations.some(isNew)) putJson(tx, RECORDS_KEY, { ...kept, setId: setIdOf(dr), observations });
    return observations.filter(isNew);
  });
  for (const { summary } of added.toReversed()) {
    dr.log.write('warn', summary);
    dr.observer.event('auto-failover-observed', 'warn', summary);
  }
}

async function load(dr: DrContext, tx: ReadTx): Promise<FailoverRecords> {
  const stored = await getJson<FailoverRecords & { readonly setId: string }>(tx, RECORDS_KEY);
  return stored?.setId === setIdOf(dr) ? stored : NONE;
}

function setIdOf({ state }: DrContext): string {
  const row = state.row();
  return row.mode === 'disabled' ? '' : row.setId;
}
