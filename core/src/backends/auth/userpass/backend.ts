/** Logins with a user name and a password. */

import { badRequest } from '../../../base/refusal.ts';
import type { Backend, RenewedTimes } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { checkPolicies } from '../role-renewal.ts';
import { loginRoute } from './login.ts';
import { userpassPutBack } from './put-back.ts';
import { recoverUser, restoreUser, userpassRecovery } from './recovery.ts';
import { getUser, USERS } from './user.ts';
import { passwordRoute, policiesRoute, userRoute, usersRoute } from './users.ts';

const SERVING: Serving = { inSnapshots: /^users/ };

export const userpassRoutes: readonly Route[] = [
  usersRoute,
  userRoute,
  passwordRoute,
  policiesRoute,
  loginRoute,
];

const userpassKeys: KeyTable = keyTable([
  {
    keys: USERS,
    class: 'credential',
    putBack: [userpassPutBack],
    recover: recoverUser,
    restore: restoreUser,
    isLogin: true,
  },
]);

export const userpassBackend: Backend = {
  name: 'userpass',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: userpassKeys,
  routes: served(SERVING, userpassRoutes),
  renewedTimes: userpassRenewal,
  mustAdmitRenewal: userpassRenewal,
  userOf: ({ username }) => (typeof username === 'string' ? username.toLowerCase() : undefined),
  recovery: userpassRecovery,
};

/**
 * Token renewal for userpass: the user must still exist with the same policies, and its current TTLs apply. Returns the user's
 * current TTLs. `view` is the storage of the mount that the login came through. Throws Refusal 400 if the user is deleted (Vault
 * returns an empty success and renews nothing) or has other policies than the token. The explicit maximum stays that of the login,
 * which is stored in the token.
 */
async function userpassRenewal(view: ReadTx, token: TokenEntry): Promise<RenewedTimes> {
  const user = await getUser(view, token.metadata['username'] ?? '');
  if (user === undefined) throw badRequest('failed to renew entry: the user no longer exists, not renewing');
  checkPolicies(user.token.policies, token);
  const { ttlMs, maxTtlMs, periodMs } = user.token;
  return { ttlMs, maxTtlMs, periodMs };
}
