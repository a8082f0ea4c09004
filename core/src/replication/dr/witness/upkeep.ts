/**
 * The changes that a primary makes to its stored automatic failover settings without an operator. The designated secondary is the
 * one that may promote itself. After a failover that is the former primary, which `absentPrimary` names until it rejoins.
 */
import type { Signal } from '../../../base/env.ts';
import { sameJson } from '../../../base/json.ts';
import type { SessionView } from '../primary/session-view.ts';
import type { WitnessClient } from './client.ts';
import type { WitnessParts } from './parts.ts';
import type { FailoverSettings } from './settings.ts';

/**
 * Clears `rivals` (the extra clusters whose grants the write lease needs) once that is safe. When the designated secondary has
 * rejoined, it stores its new ID and clears `absentPrimary`: a former primary knows this epoch by then.
 */
export async function refreshSettings(
  { store, settings }: WitnessParts,
  session: SessionView | undefined,
  mayDropRivals: () => boolean,
): Promise<void> {
  const refreshed = (stored: FailoverSettings): FailoverSettings => {
    const kept = mayDropRivals() ? { ...stored, rivals: [] } : stored;
    const hasRejoined = session?.connected && session.clusterId === stored.secondaryClusterId;
    return hasRejoined ? { ...kept, secondary: session.id, absentPrimary: undefined } : kept;
  };
  if (sameJson(refreshed(settings()), settings())) return;
  await store.amend('primary', (row) => ({
    ...row,
    autoFailover: refreshed(row.autoFailover ?? settings()),
  }));
}

/**
 * Recovers the settings from the witness, because an old disk or a copy from a snapshot may not know that automatic failover is
 * on. Resolves with whether it is.
 */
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
