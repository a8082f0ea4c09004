/** Describes how a primary acknowledges writes, for the status and for a failover's report. Pure. */

import type { DurabilityModeStatus } from '@holdfast/api/dr-status';
import { rfc3339 } from '../../../base/time.ts';
import type { ReportedMode } from '../../dr/rows.ts';
import type { DurabilityMode } from '../../dr/safety/settings.ts';
import { utc } from '../../skeleton/words.ts';

const NAMES: Readonly<Record<DurabilityMode['mode'], string>> = {
  async: 'asynchronous',
  'semi-sync': 'semi-synchronous',
  sync: 'synchronous',
};

export function modeStatus({ mode, since }: DurabilityMode): DurabilityModeStatus {
  return { mode, since: rfc3339(since), summary: `${NAMES[mode]} since ${utc(since)}` };
}

/** A secondary knows only what its primary last reported. */
export function reportedModeStatus(reported: ReportedMode): DurabilityModeStatus {
  const status = modeStatus(reported);
  return {
    ...status,
    as_of: rfc3339(reported.asOf),
    summary: `${status.summary}, as of ${utc(reported.asOf)}`,
  };
}

/** Adds what the mode means for the writes of `former`, which may have changed it without being heard. */
export function modeAtFailover(reported: ReportedMode, former: string): DurabilityModeStatus {
  const status = reportedModeStatus(reported);
  const meaning =
    reported.mode === 'semi-sync'
      ? ` Every write that ${former} had acknowledged by then is here, except logins, new tokens, renewals, changes to replication or to its nodes, and writes to mounts with the durability local. Later writes are here too, unless it had stopped waiting for this cluster.`
      : '';
  return { ...status, summary: `${status.summary}.${meaning}` };
}
