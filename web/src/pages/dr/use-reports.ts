import { sysReplicationDrReports } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Report } from '@holdfast/api/failover';
import { useAnswer } from '../../api/use-answer.ts';

/** Newest first. The first one is the journal of an act that runs. */
export function useReports(everyMs: number) {
  return useAnswer<{ readonly reports: readonly Report[] }>(
    sysReplicationDrReports,
    {},
    { token: null, everyMs },
  );
}
