import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import type { Readiness } from '@holdfast/api/failover';
import { useAnswer } from '../../api/use-answer.ts';

export function useReadiness() {
  return useAnswer<Readiness>(sysReplicationDrVerdict, {}, { token: null, everyMs: 2_000 });
}
