import { sysReplicationDrReports } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Report } from '@holdfast/api/failover';
import { useTypedRead } from '../../api/use-typed-read.ts';

/** Reads the reports, newest first. The first is the journal of a running operation, if there is one. */
export function useReports(everyMs: number) {
  return useTypedRead<{ readonly reports: readonly Report[] }>(
    sysReplicationDrReports,
    {},
    { token: null, everyMs },
  );
}
