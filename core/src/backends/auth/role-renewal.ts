/** Token renewal for role-based auth methods: the role's current TTLs apply. */

import { badRequest } from '../../base/refusal.ts';
import type { RenewedTimes } from '../../model/logical/backend.ts';
import { sanitizePolicies } from '../../model/tokens/policies.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenParameters } from './token-parameters.ts';

type RoleOf = (view: Tx, name: string) => Promise<{ readonly token: TokenParameters } | undefined>;

/**
 * Builds the renewal for methods whose tokens have their role's name in the metadata `role`. It throws Refusal 400 if the role is
 * deleted.
 */
export function renewalByRole(roleOf: RoleOf): (view: Tx, token: TokenEntry) => Promise<RenewedTimes> {
  return async (view, { metadata }) => {
    const name = metadata['role'] ?? '';
    const role = await roleOf(view, name.toLowerCase());
    if (role === undefined) {
      throw badRequest(`failed to renew entry: role ${name} does not exist during renewal`);
    }
    const { ttlMs, maxTtlMs, periodMs } = role.token;
    return { ttlMs, maxTtlMs, periodMs };
  };
}

/** Throws Refusal 400 if a user's or role's policies now differ from the token's. Vault returns 500, which clients retry. */
export function checkPolicies(policies: readonly string[], token: TokenEntry): void {
  if (compared(policies) !== compared(token.policies)) {
    throw badRequest('failed to renew entry: policies have changed, not renewing');
  }
}

/** `default` is ignored, because it is added or omitted regardless of the role's list. */
function compared(policies: readonly string[]): string {
  return sanitizePolicies(policies, false)
    .filter((policy) => policy !== 'default')
    .join();
}
