import { isBeforeCopies } from '@holdfast/api/conditions/released';
import { sysReplicationDrReports } from '@holdfast/api/endpoints/sys-replication-failover';
import type { ReportList } from '@holdfast/api/report';
import { useTypedRead } from '../../api/use-typed-read.ts';

/** Reads the reports, newest first. The first of `reports` is the journal of a running operation, if there is one. */
export function useReports(everyMs: number) {
  return useTypedRead<ReportList>(sysReplicationDrReports, {}, { token: null, everyMs });
}

/** Whether the active node is older than this page, as during an upgrade, and knows no copies. Undefined while unknown. */
export function useIsBeforeCopies(): boolean | undefined {
  const { data } = useTypedRead<ReportList>(sysReplicationDrReports);
  return data && isBeforeCopies(data);
}
