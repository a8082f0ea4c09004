import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Readiness } from '@holdfast/api/failover';
import { useTypedRead } from '../../api/use-typed-read.ts';

export function useReadiness() {
  return useTypedRead<Readiness>(sysReplicationDrVerdict, {}, { token: null, everyMs: 2_000 });
}
