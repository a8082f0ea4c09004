/** The JWT auth method. Vault offers it under two names: `jwt`, and `oidc` for browser logins. */
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { keepingReplaced, REPLACEMENTS_UNKNOWN } from '../../../model/logical/replaced-credentials.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { renewalByRole } from '../role-renewal.ts';
import { CONFIG, type Config } from './config.ts';
import { configRoute } from './configuration.ts';
import { loginRoute } from './login.ts';
import { authUrlRoute } from './oidc/auth-url.ts';
import { callbackRoute } from './oidc/callback.ts';
import { serviceAccountIn } from './provider.ts';
import { getRole, ROLES, roleRoutes } from './role.ts';

const SERVING: Serving = { inSnapshots: /^(?:role|config$)/ };

export const jwtRoutes: readonly Route[] = [
  configRoute,
  ...roleRoutes,
  loginRoute,
  authUrlRoute,
  callbackRoute,
];

const recoverConfig = keepingReplaced<Config>({
  credentials: [
    'clientSecret',
    'publicKeys',
    'discoveryUrl',
    'discoveryCaPem',
    'jwksUrl',
    'jwksCaPem',
    'jwksPairs',
  ],
  relatedFields: ['clientId', 'boundIssuer', 'algorithms', 'providerConfig', 'usesDirectory'],
  nested: [({ providerConfig }) => serviceAccountIn(providerConfig)],
});

/**
 * The key table of a JWT or OIDC auth method: how each storage key is replicated, put back and recovered. When a snapshot is
 * recovered, `credentials` that were replaced after it keep their latest values, together with their `relatedFields`.
 */
const jwtKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent, recover: recoverConfig },
  { keys: ROLES, class: 'grant', path: 'role/' },
]);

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
