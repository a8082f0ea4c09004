/** How long a token of a role lives on when it is renewed: as the role says now. */

import { badRequest } from '../../base/refusal.ts';
import type { Backend } from '../../model/logical/backend.ts';
import { sanitizePolicies } from '../../model/tokens/policies.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenParameters } from './token-parameters.ts';

type RoleOf = (view: Tx, name: string) => Promise<{ readonly token: TokenParameters } | undefined>;

/** For methods whose tokens have the name of their role as metadata `role`. Refusal 400 when the role is gone. */
export function renewalByRole(roleOf: RoleOf): NonNullable<Backend['renewedTimes']> {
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

/** Refusal 400 when a user or role has other policies by now than the token (in Vault 500, after which clients try again). */
export function checkPolicies(policies: readonly string[], token: TokenEntry): void {
  if (compared(policies) !== compared(token.policies)) {
    throw badRequest('failed to renew entry: policies have changed, not renewing');
  }
}

/** `default` comes and goes without a word of the role's. */
function compared(policies: readonly string[]): string {
  return sanitizePolicies(policies, false)
    .filter((policy) => policy !== 'default')
    .join();
}
