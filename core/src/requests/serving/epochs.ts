/**
 * Returns a function that lists this cluster's epochs for the secrets engines. Snapshot restores are included, because engines
 * treat them like a failover, and epochs that began with a planned switchover are marked.
 */

import { copyNote } from '../../replication/dr/restore-losses.ts';
import { plannedEpochs, readRestores, withRestores } from '../../replication/dr/restores.ts';
import type { Core } from '../kernel/core.ts';

export async function loadEpochs(
  { store, backends, barrier }: Core,
  node: 'active' | 'standby',
): Promise<Core['epochs']> {
  const tracking = backends.filter(({ secrets, tracksRestores }) => tracksRestores ?? secrets?.promisedUntil);
  const types = tracking.map(({ name }) => name);
  const restores = await readRestores(store, types, node === 'active' ? copyNote : undefined);
  const all = () => withRestores(barrier.ledger.epochs(), restores);
  const planned = await barrier.read(plannedEpochs);
  if (planned.size === 0) return all;
  return () => all().map((epoch) => (planned.has(epoch.id) ? { ...epoch, isPlanned: true } : epoch));
}
