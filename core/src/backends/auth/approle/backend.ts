/** The AppRole auth method: machines log in with a role ID and a secret ID. */

import { badRequest } from '../../../base/refusal.ts';
import type { Backend, RenewedTimes } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifKnown, readByOthers } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { orphanedSecretIds, secretIdExpiry, tidyRoute } from './expiry.ts';
import { loginRoute } from './login.ts';
import { rolePutBack, secretIdPutBack } from './put-back.ts';
import { approleRecovery, recoverRole, recoverSecretId, restoreRole, restoreSecretId } from './recovery.ts';
import { getRole, ROLE_IDS, ROLES, SALT } from './role.ts';
import { roleOptionRoutes } from './role-options.ts';
import { roleRoutes } from './roles.ts';
import { EXPIRES, REMOVED_ROLES, SECRET_IDS } from './secret-id.ts';
import { secretIdRoutes } from './secret-ids.ts';

const SERVING: Serving = { inSnapshots: /^role(?:\/[^/]+)?$/, onWorkers: /^login$/, usesNoThreads: true };

export const approleRoutes: readonly Route[] = [
  ...roleRoutes,
  ...roleOptionRoutes,
  ...secretIdRoutes,
  tidyRoute,
  loginRoute,
];

const approleKeys: KeyTable = keyTable([
  { keys: ROLES, class: 'grant', putBack: [rolePutBack], recover: recoverRole, restore: restoreRole },
  { keys: ROLE_IDS, class: 'index', path: 'role', recover: readByOthers },
  { keys: SALT, class: 'index', path: 'role' },
  {
    keys: SECRET_IDS,
    names: /^[^/]+\/id\//,
    class: 'credential',
    putBack: [secretIdPutBack],
    recover: ifKnown(recoverSecretId),
    restore: restoreSecretId,
    revokes: true,
  },
  { keys: SECRET_IDS, names: /^[^/]+\/accessor\//, class: 'index', path: 'role', recover: 'omit' },
  { keys: EXPIRES, class: 'index', path: 'role', recover: 'omit' },
  {
    keys: REMOVED_ROLES,
    class: 'revocation',
    path: 'role',
    staysLost: '',
    recover: readByOthers,
    restore: 'omit',
  },
]);

export const approleBackend: Backend = {
  name: 'approle',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: approleKeys,
  routes: served(SERVING, approleRoutes),
  roleOfToken: ({ metadata }) => metadata['role_name'],
  renewedTimes: approleRenewal,
  mustAdmitRenewal: approleRenewal,
  userOf: ({ role_id: roleId }) => (typeof roleId === 'string' ? roleId : undefined),
  jobs: [secretIdExpiry, orphanedSecretIds],
  recovery: approleRecovery,
};

/**
 * Token renewal for AppRole: the role's current TTLs apply. Returns the TTLs for a renewal. `view` is the storage of the login's
 * mount. Throws Refusal 400 if the role is deleted.
 */
async function approleRenewal(view: ReadTx, token: TokenEntry): Promise<RenewedTimes> {
  const name = token.metadata['role_name'] ?? '';
  const role = await getRole(view, name);
  if (role === undefined) {
    throw badRequest(`failed to renew entry: role ${JSON.stringify(name)} does not exist during renewal`);
  }
  const { ttlMs, maxTtlMs, periodMs } = role.token;
  return { ttlMs, maxTtlMs, periodMs };
}
