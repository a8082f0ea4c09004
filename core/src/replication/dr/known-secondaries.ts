/** The registry of a DR primary's secondaries, with the fields that DR adds to each row. */
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type EnrolledSecondary, SecondaryRegistry } from '../link/enroll/registry.ts';

export const SECONDARIES_PREFIX = 'own/replication/dr/secondaries/';

export type KnownSecondary = EnrolledSecondary & {
  /** It has once proved that it has the replication set's keys (a lineage proof), and must do so on every connection from then on. */
  readonly proves?: boolean;
  /**
   * It is a former secondary from before a root key rotation. It cannot be revoked, so it may fence this primary only if it
   * proves that it has the current root key.
   */
  readonly isRetired?: true;
  /** It was the primary until a switchover to this cluster, and may forward its clients' requests. */
  readonly handedOver?: boolean;
  /**
   * Set for a secondary that was taken over from the former primary in an automatic failover, until it follows this primary.
   * Meanwhile it lacks `proves`, so it is not a grantor of the write lease.
   */
  readonly inherited?: { readonly packageKeys: readonly string[]; readonly activation?: string } | undefined;
  /**
   * For an inherited secondary, even after it follows: the fingerprint of its first certificate, and the cluster IDs of the
   * former primaries that may revoke it.
   */
  readonly origin?: { readonly pin: string; readonly primaries: readonly string[] };
  /**
   * Set when it refused to follow, because it has a rekey (made at `time`) that this primary lacks. `against` identifies this
   * primary's key shares at that moment.
   */
  readonly lostRekey?: { readonly against: string; readonly time: number | undefined } | undefined;
};

export const REGISTRY: SecondaryRegistry<KnownSecondary> = new SecondaryRegistry<KnownSecondary>(
  SECONDARIES_PREFIX,
);

export const listSecondaries = (tx: ReadTx): Promise<readonly KnownSecondary[]> => REGISTRY.list(tx);
export const findSecondary = (tx: ReadTx, id: string): Promise<KnownSecondary | undefined> =>
  REGISTRY.find(tx, id);
export const removeSecondary = (tx: Tx, id: string): Promise<void> => REGISTRY.remove(tx, id);
export const saveSecondary = (tx: Tx, row: KnownSecondary): void => REGISTRY.save(tx, row);

/** Adds a secondary. As after any promotion, an activation token may reuse the ID of an inherited one. */
export async function addSecondary(tx: Tx, row: KnownSecondary): Promise<void> {
  if ((await findSecondary(tx, row.id))?.inherited) saveSecondary(tx, row);
  else await REGISTRY.add(tx, row);
}
