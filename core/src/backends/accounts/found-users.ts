/**
 * A dynamic user is an account that an engine creates in an external system, and deletes when its lease ends. Keeps each dynamic
 * user to one lease. After a failover, the lost-user search gives a new lease to each user whose lease was lost. If the original
 * lease is then put back, it replaces the search's. Once this cluster has begun to delete a user that it found, no lease of that
 * user is put back or renewed.
 */

import { badRequest } from '../../base/refusal.ts';
import { deleteSecretLease, type SecretLease } from '../../model/leases/lease.ts';
import { leaseKey } from '../../model/tokens/keys.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { getFoundLeaseId, getUserState, noteFound, setUserState, type UserId } from './serials.ts';

/** The effect that putting back a lease has on its user. */
export type Takeover =
  | { readonly kind: 'deleted' }
  /** The lost lease was created by another cluster's search, and the user already has a lease here. */
  | { readonly kind: 'redundant' }
  | { readonly kind: 'possible'; readonly apply: () => void };

/**
 * Decides what putting back the lease `lost` means for its user. In the result, `deleted` means that the user is gone, and
 * `apply` makes `lost` the user's only lease. `view` is the storage of the lease's mount within `tx`.
 */
export async function takeoverBy(
  lost: SecretLease,
  user: UserId,
  { tx, view, now }: { readonly tx: Tx; readonly view: Tx; readonly now: number },
): Promise<Takeover> {
  const [state, foundId] = [await getUserState(view, user), await getFoundLeaseId(view, user)];
  const found = foundId === undefined ? undefined : await getJson<SecretLease>(tx, leaseKey(foundId));
  // A revocation sets the lease's expiry to the current time.
  if ((found !== undefined && found.expireTime <= now) || (await isDeleted(view, user)))
    return { kind: 'deleted' };
  const isFromSearch = lost.tokenId === '' && !lost.renewable && !lost.unconfirmed;
  if (isFromSearch && state !== undefined && state !== 'intended') return { kind: 'redundant' };
  return {
    kind: 'possible',
    apply() {
      // An unconfirmed lease is stored before the external system is asked to create the user. It lacks the user's real expiry,
      // and the user may never have been created.
      if (lost.unconfirmed) return;
      if (found !== undefined) deleteSecretLease(tx, found);
      if (isFromSearch) noteFound(view, user, lost.id);
      setUserState(view, user, 'leased');
    },
  };
}

/** Throws Refusal 400 on the renewal of a user that was deleted through another lease. */
export async function refuseDeleted(view: ReadTx, user: UserId): Promise<void> {
  if (await isDeleted(view, user)) throw badRequest('the user of this lease has been deleted');
}

async function isDeleted(view: ReadTx, user: UserId): Promise<boolean> {
  return (await getUserState(view, user)) === undefined && (await getFoundLeaseId(view, user)) !== undefined;
}
