/** The identity engine: the entities and groups behind logins. */

import { removePendingMemberships } from '../../../model/identity/membership-cleanup.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { keyEvents } from '../../../model/logical/mount-events.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { localAliasCleanup, moveLocalAliases } from './local-aliases.ts';
import { mfaCleanup } from './mfa/cleanup.ts';
import { codeCleanup } from './oidc/provider/codes.ts';
import { oidcItems } from './oidc/recovery.ts';
import { rotateDueKeys } from './oidc/rotation.ts';
import { identityRoutes } from './routes.ts';
import { identityKeys } from './storage-keys.ts';

/** The paths that can be read from a loaded snapshot. OIDC clients can only be listed there, because reading one shows its secret. */
const SERVING: Serving = {
  inSnapshots:
    /^(?:(?:entity|group)(?:-alias)?\/(?:id|name)|mfa\/(?:login-enforcement|method|method\/totp)|oidc\/(?:config|key|role|provider|scope|assignment))(?:\/\{[^/]+)?$|^oidc\/client$/,
};

export const identityBackend: Backend = {
  name: 'identity',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: identityKeys,
  events: keyEvents('identity', 'oidc/key/', 'oidc/key/*'),
  once: true,
  routes: served(SERVING, identityRoutes),
  jobs: [
    {
      name: 'rotation of the keys of identity tokens',
      // Half of the shortest rotation_period.
      intervalMs: 30_000,
      step: ({ instance, env, signal }) => rotateDueKeys(instance.store, env, signal),
    },
    {
      name: 'removal of members of deleted groups',
      intervalMs: 10_000,
      step: ({ instance, signal }) => removePendingMemberships(instance.store, signal),
    },
    localAliasCleanup,
    mfaCleanup,
    codeCleanup,
  ],
  migrate: moveLocalAliases,
  recovery: { items: () => oidcItems },
};
