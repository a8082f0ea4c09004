/** Users of databases that end with their leases, and passwords that rotate. */

import type { Backend } from '../../../model/logical/backend.ts';
import { keysAt } from '../../../model/logical/key-material.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { SECONDARY_AGENDA } from '../../accounts/agenda.ts';
import { configRoutes } from './config.ts';
import { credsRoute } from './creds.ts';
import { databaseEvents } from './events.ts';
import { KEPT } from './kept.ts';
import { operationRoutes } from './operations.ts';
import { databasePutBack } from './put-back.ts';
import { databaseRecovery } from './recovery.ts';
import { roleRoutes } from './roles.ts';
import { staticCredsRoutes } from './static-creds.ts';
import { staticRoleRoutes } from './static-roles.ts';
import { upkeep } from './upkeep.ts';
import { userLeases } from './user.ts';

export const databaseBackend: Backend = {
  name: 'database',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keyMaterial: keysAt(
    [
      [/^password\/root\/(.+)$/s, 'config/$1'],
      [/^seed$/, 'config'],
    ],
    ['config/{name}'],
  ),
  callsPerRequest: true,
  routes: [
    ...configRoutes,
    ...operationRoutes,
    ...roleRoutes,
    credsRoute,
    ...staticRoleRoutes,
    ...staticCredsRoutes,
  ],
  jobs: [upkeep],
  events: databaseEvents,
  localPaths: ['findings/', KEPT, 'left-user/', SECONDARY_AGENDA, 'series/', 'user/'],
  secrets: userLeases,
  recovery: databaseRecovery,
  putBack: databasePutBack,
};
