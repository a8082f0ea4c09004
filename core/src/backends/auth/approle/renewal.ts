/** How long a token of a role lives on when it is renewed: as the role says now. */

import { badRequest } from '../../../base/refusal.ts';
import type { RenewedTimes } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getRole } from './role.ts';

/** `view` is the storage of the mount the login came through. Refusal 400 when the role is gone. */
export async function approleRenewal(view: ReadTx, token: TokenEntry): Promise<RenewedTimes> {
  const name = token.metadata['role_name'] ?? '';
  const role = await getRole(view, name);
  if (role === undefined) {
    throw badRequest(`failed to renew entry: role ${JSON.stringify(name)} does not exist during renewal`);
  }
  const { ttlMs, maxTtlMs, periodMs } = role.token;
  return { ttlMs, maxTtlMs, periodMs };
}
