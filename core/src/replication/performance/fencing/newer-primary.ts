/** Stores the newest performance primary that this cluster has learned of but does not follow yet. */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { compareEpochs, currentEpoch, loadProgress, type SetEpoch } from '../rows.ts';
import type { NamedEpoch } from './claim.ts';

const NEWER_PRIMARY_KEY = 'local/replication/performance/newer-primary';

/** `time`: when this cluster learned of it, Unix time in ms. */
export type NewerPrimary = NamedEpoch & { readonly time: number };

/** The epoch of this cluster's shared data. */
export async function followedEpoch(tx: ReadTx): Promise<SetEpoch> {
  return (await loadProgress(tx)).epoch ?? (await currentEpoch(tx));
}

/** Loads the newer primary. Undefined once this cluster follows that epoch or a later one. */
export async function loadNewerPrimary(tx: ReadTx): Promise<NewerPrimary | undefined> {
  const newer = await getJson<NewerPrimary>(tx, NEWER_PRIMARY_KEY);
  return newer && compareEpochs(newer.epoch, await followedEpoch(tx)) > 0 ? newer : undefined;
}

export function storeNewerPrimary(tx: Tx, newer: NewerPrimary | undefined): void {
  if (newer === undefined) tx.delete(NEWER_PRIMARY_KEY);
  else putJson(tx, NEWER_PRIMARY_KEY, newer);
}

/** Formats a message such as `dublin (https://dublin:8200) was promoted in epoch 2`. */
export function promotedText({ clusterName, apiAddress, epoch }: NamedEpoch): string {
  return `${clusterName || 'another cluster'}${apiAddress && ` (${apiAddress})`} was promoted in epoch ${epoch.counter}`;
}

/** Why shared writes are refused, and what to do. `isFenced`: this cluster is the former primary itself. */
export function replacedText(newer: NamedEpoch, isFenced: boolean): string {
  const what = isFenced
    ? 'this former performance primary is fenced'
    : 'the performance primary of this secondary was replaced';
  return `${what}: ${promotedText(newer)}. Run sys/replication/performance/secondary/update-primary with an activation token of the new primary`;
}
