/** Whether `stop_reads` has taken this primary out of service. Standby nodes see no grants, and read it in the role row. */
import type { RoleStore } from '../role-store.ts';
import type { WriteGuard } from './write-guard.ts';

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
