/** Logins with the tokens of an issuer. Vault has the same under two names: `jwt`, and `oidc` for people with browsers. */

import type { Backend } from '../../../model/logical/backend.ts';
import { grantingRows, ifPresent, settingRow } from '../../../model/logical/lost-writes.ts';
import { documents } from '../../../model/logical/recovery.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { renewalByRole } from '../role-renewal.ts';
import { CONFIG } from './config.ts';
import { getRole, ROLES } from './role.ts';
import { jwtRoutes } from './routes.ts';

export const jwtBackend: Backend = {
  name: 'jwt',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  routes: jwtRoutes,
  roleOfToken: ({ metadata }) => metadata['role'],
  renewedTimes: renewalByRole(getRole),
  recovery: { items: () => [documents('role', ROLES, 'role/')] },
  putBack: [grantingRows('role', ROLES, 'role/'), settingRow(CONFIG, 'config', ifPresent)],
};

/** Its mounts have the endpoints of jwt. */
export const oidcBackend: Backend = { ...jwtBackend, name: 'oidc', routes: [] };
