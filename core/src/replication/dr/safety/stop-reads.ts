/**
 * With the `stop_reads` setting, a primary whose write lease has lapsed refuses reads too, and so is out of service. Standby
 * nodes do not know the state of the lease, so the active node stores a flag for them in the cluster's role.
 */
import type { RoleStore } from '../role-store.ts';
import type { WriteGuard } from './write-guard.ts';

/** Whether this primary is out of service now. */
export function stopsReads(guard: WriteGuard): boolean {
  return guard.guardsReads && !guard.mayWrite();
}

/** How long this primary can certainly still serve under `stop_reads`, in ms. */
export function servesForMs(guard: WriteGuard): number {
  const lease = guard.lease();
  if (!lease?.stopsReads || lease.state === 'unneeded' || lease.state === 'suspended')
    return Number.POSITIVE_INFINITY;
  return lease.remainingMs;
}

/** On the active node of an HA cluster: stores the out-of-service flag for the standby nodes. */
export async function publishOutOfService(guard: WriteGuard, store: RoleStore): Promise<void> {
  const row = store.row();
  const outOfService = stopsReads(guard) || undefined;
  if (row.mode !== 'primary' || row.outOfService === outOfService) return;
  await store.amend('primary', (stored) => ({ ...stored, outOfService }));
}
