import { sysReplicationDrReports } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Report } from '@holdfast/api/failover';
import { useTypedRead } from '../../api/use-typed-read.ts';

/** Newest first. The first one is the journal of an act that runs. */
export function useReports(everyMs: number) {
  return useTypedRead<{ readonly reports: readonly Report[] }>(
    sysReplicationDrReports,
    {},
    { token: null, everyMs },
  );
}
