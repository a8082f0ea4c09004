/** The changes that a primary makes to its stored settings without an operator. */
import type { Signal } from '../../../base/env.ts';
import type { SessionView } from '../primary/session-view.ts';
import type { WitnessClient } from './client.ts';
import type { WitnessParts } from './parts.ts';

/** `isDue` is checked again in the transaction. */
export async function dropRivals({ store, settings }: WitnessParts, isDue: () => boolean): Promise<void> {
  if (settings().rivals.length === 0 || !isDue()) return;
  await store.amend('primary', ({ autoFailover, ...row }) =>
    autoFailover && isDue() ? { ...row, autoFailover: { ...autoFailover, rivals: [] } } : undefined,
  );
}

/** After a promotion or a rejoin the designated secondary has a new ID. If it is the former primary, it knows this epoch by then. */
export async function noteRejoined(
  { store, settings }: WitnessParts,
  session: SessionView | undefined,
): Promise<void> {
  const { secondary, absentPrimary } = settings();
  if (!session?.connected || (session.id === secondary && absentPrimary === undefined)) return;
  await store.amend('primary', ({ autoFailover, ...row }) =>
    autoFailover?.secondaryClusterId === session.clusterId
      ? { ...row, autoFailover: { ...autoFailover, secondary: session.id, absentPrimary: undefined } }
      : undefined,
  );
}

/** An old disk, or a copy from a snapshot, may not know that automatic failover is on. Resolves with whether the witness says so. */
export async function recoverSettings(
  { deps, store }: WitnessParts,
  client: WitnessClient,
  signal: Signal,
): Promise<boolean> {
  const found = await client.read(signal);
  if (found.kind !== 'ok' || found.record.settings.mode !== 'on') return false;
  const { settings, epoch } = found.record;
  const isCurrent = epoch.counter >= deps.barrier.ledger.head().epoch.counter;
  await store.amend('primary', (row) =>
    row.autoFailover === undefined || (isCurrent && row.autoFailover.revision < settings.revision)
      ? { ...row, autoFailover: settings }
      : undefined,
  );
  return true;
}
