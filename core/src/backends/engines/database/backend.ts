/** The database secrets engine: users that are dropped with their leases, and rotated passwords. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { configRoutes } from './config.ts';
import { pluginsIn } from './connection.ts';
import { credsRoute } from './creds.ts';
import { databaseEvents } from './events.ts';
import { operationRoutes } from './operations.ts';
import { databaseRecovery } from './recovery.ts';
import { roleRoutes } from './roles.ts';
import { staticCredsRoutes } from './static-creds.ts';
import { staticRoleRoutes } from './static-roles.ts';
import { databaseKeys } from './storage-keys.ts';
import { upkeep } from './upkeep.ts';
import { userLeases } from './user.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles|static-roles|static-creds|config)/ };

export const databaseBackend: Backend = {
  name: 'database',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: databaseKeys,
  callsPerRequest: true,
  routes: served(SERVING, [
    ...configRoutes,
    ...operationRoutes,
    ...roleRoutes,
    credsRoute,
    ...staticRoleRoutes,
    ...staticCredsRoutes,
  ]),
  jobs: [upkeep],
  events: databaseEvents,
  secrets: userLeases,
  recovery: databaseRecovery,
  pluginsIn,
};
