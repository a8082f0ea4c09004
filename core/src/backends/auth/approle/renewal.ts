/** Token renewal for AppRole: the role's current TTLs apply. */

import { badRequest } from '../../../base/refusal.ts';
import type { RenewedTimes } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getRole } from './role.ts';

/** Returns the TTLs for a renewal. `view` is the storage of the login's mount. Throws Refusal 400 if the role is deleted. */
export async function approleRenewal(view: ReadTx, token: TokenEntry): Promise<RenewedTimes> {
  const name = token.metadata['role_name'] ?? '';
  const role = await getRole(view, name);
  if (role === undefined) {
    throw badRequest(`failed to renew entry: role ${JSON.stringify(name)} does not exist during renewal`);
  }
  const { ttlMs, maxTtlMs, periodMs } = role.token;
  return { ttlMs, maxTtlMs, periodMs };
}
