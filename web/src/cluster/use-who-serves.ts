import { sysReplicationDrServing } from '@holdfast/api/endpoints/sys-replication-status';
import type { WhoServes } from '@holdfast/api/failover';
import { useAnswer } from '../api/use-answer.ts';

/** The server asks every cluster that it remembers, also while it is sealed. */
export function useWhoServes() {
  return useAnswer<WhoServes>(sysReplicationDrServing, {}, { token: null, everyMs: 3_000 });
}
