/**
 * Decides whether the record at the witness allows the designated secondary to claim the primary role (../DESIGN.md, rule 6). The
 * record names the WAL position that the secondary must have, or is `open`, which allows no takeover. The designated secondary is
 * the one that may fail over automatically. The record's `holder` is the primary that wrote it last, and its `claims` are the
 * clusters that are about to be promoted. Pure.
 */
import { requiredPositionOf, type WitnessRecord } from './record.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';

/** The state of the secondary that wants to take over. `durable` is the last WAL index on its disk. */
export type Claimant = {
  readonly clusterId: string;
  readonly primaryClusterId: string | undefined;
  readonly settings: FailoverSettings;
  readonly epochIds: readonly string[];
  readonly durable: number;
};

/** Returns why `claimant` may not take over, or undefined if it may. */
export function whyIneligible(record: WitnessRecord, claimant: Claimant): string | undefined {
  const { clusterId } = claimant;
  if (record.holder !== claimant.primaryClusterId) return REASON.otherHolder;
  if (record.claims.some((claim) => claim.clusterId !== clusterId)) return REASON.claimed;
  const position = requiredPositionOf(record);
  if (position === 'open' || record.settings.revision !== claimant.settings.revision) return REASON.voided;
  const isReached = claimant.epochIds.includes(record.epoch.id) && claimant.durable >= position;
  return isReached ? undefined : REASON.outdated(position);
}
