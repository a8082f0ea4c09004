/** Token renewal for userpass: the user must still exist with the same policies, and its current TTLs apply. */

import { badRequest } from '../../../base/refusal.ts';
import type { RenewedTimes } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { checkPolicies } from '../role-renewal.ts';
import { getUser } from './user.ts';

/**
 * Returns the user's current TTLs. `view` is the storage of the mount that the login came through. Throws Refusal 400 if the user
 * is deleted (Vault returns an empty success and renews nothing) or has other policies than the token. The explicit maximum stays
 * that of the login, which is stored in the token.
 */
export async function userpassRenewal(view: ReadTx, token: TokenEntry): Promise<RenewedTimes> {
  const user = await getUser(view, token.metadata['username'] ?? '');
  if (user === undefined) throw badRequest('failed to renew entry: the user no longer exists, not renewing');
  checkPolicies(user.token.policies, token);
  const { ttlMs, maxTtlMs, periodMs } = user.token;
  return { ttlMs, maxTtlMs, periodMs };
}
