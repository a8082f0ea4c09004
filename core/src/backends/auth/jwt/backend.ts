/** The JWT auth method. Vault offers it under two names: `jwt`, and `oidc` for browser logins. */

import type { Backend } from '../../../model/logical/backend.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { REPLACEMENTS_UNKNOWN } from '../../../model/logical/replaced-credentials.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { renewalByRole } from '../role-renewal.ts';
import { getRole, ROLES } from './role.ts';
import { jwtRoutes } from './routes.ts';
import { jwtKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^(?:role|config$)/ };

export const jwtBackend: Backend = {
  name: 'jwt',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: jwtKeys,
  routes: served(SERVING, jwtRoutes),
  roleOfToken: ({ metadata }) => metadata['role'],
  renewedTimes: renewalByRole(getRole),
  mustAdmitRenewal: renewalByRole(getRole),
  recovery: {
    items: () => [recoverableDocuments('role', ROLES, 'role/')],
    caveat: ({ later }) => (later.isKnown ? undefined : REPLACEMENTS_UNKNOWN),
  },
};

/** Its mounts have the endpoints of jwt. */
export const oidcBackend: Backend = { ...jwtBackend, name: 'oidc', routes: [] };
