/**
 * A user has one lease. When the search has given it one and its own is put back, its own replaces that of the search. Once
 * this cluster has begun to delete a user that it found, no lease of that user is put back or renewed.
 */

import { badRequest } from '../../base/refusal.ts';
import { deleteSecretLease, type SecretLease } from '../../model/leases/lease.ts';
import { leaseKey } from '../../model/tokens/keys.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { getFoundLeaseId, getUserState, noteFound, setUserState, type UserId } from './serials.ts';

/** What putting back a lease means for its user. */
export type Takeover =
  | { readonly kind: 'deleted' }
  /** The lost lease is that of another cluster's search, and the user has a lease here. */
  | { readonly kind: 'redundant' }
  | { readonly kind: 'possible'; readonly apply: () => void };

/** `view` is the storage of the lease's mount within `tx`. */
export async function takeoverBy(
  lost: SecretLease,
  user: UserId,
  { tx, view, now }: { readonly tx: Tx; readonly view: Tx; readonly now: number },
): Promise<Takeover> {
  const [state, foundId] = [await getUserState(view, user), await getFoundLeaseId(view, user)];
  const found = foundId === undefined ? undefined : await getJson<SecretLease>(tx, leaseKey(foundId));
  // A revocation moves the end of its lease to the present.
  if ((found !== undefined && found.expireTime <= now) || (await isDeleted(view, user)))
    return { kind: 'deleted' };
  const isOfSearch = lost.tokenId === '' && !lost.renewable && !lost.unconfirmed;
  if (isOfSearch && state !== undefined && state !== 'intended') return { kind: 'redundant' };
  return {
    kind: 'possible',
    apply() {
      // It does not have the true end of the user, who may never have been created.
      if (lost.unconfirmed) return;
      if (found !== undefined) deleteSecretLease(tx, found);
      if (isOfSearch) noteFound(view, user, lost.id);
      setUserState(view, user, 'leased');
    },
  };
}

/** Refusal 400 for the renewal of a user that was deleted through another lease. */
export async function refuseDeleted(view: ReadTx, user: UserId): Promise<void> {
  if (await isDeleted(view, user)) throw badRequest('the user of this lease has been deleted');
}

async function isDeleted(view: ReadTx, user: UserId): Promise<boolean> {
  return (await getUserState(view, user)) === undefined && (await getFoundLeaseId(view, user)) !== undefined;
}
