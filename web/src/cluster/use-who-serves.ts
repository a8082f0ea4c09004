import { sysReplicationDrServing } from '@holdfast/api/endpoints/sys-replication-status';
import type { WhoServes } from '@holdfast/api/failover';
import { useTypedRead } from '../api/use-typed-read.ts';

/** Reads which cluster serves. The server queries every cluster that it remembers, even while it is sealed. */
export function useWhoServes() {
  return useTypedRead<WhoServes>(sysReplicationDrServing, {}, { token: null, everyMs: 3_000 });
}
