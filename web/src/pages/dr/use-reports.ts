import { sysReplicationDrReports } from '@holdfast/api/endpoints/sys-replication-failover';
import type { ReportList } from '@holdfast/api/report';
import { useTypedRead } from '../../api/use-typed-read.ts';

/** Reads the reports, newest first. The first of `reports` is the journal of a running operation, if there is one. */
export function useReports(everyMs: number) {
  return useTypedRead<ReportList>(sysReplicationDrReports, {}, { token: null, everyMs });
}
