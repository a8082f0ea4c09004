/** The database secrets engine: users that are dropped with their leases, and rotated passwords. */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastStored } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { asLastConfigured, recoverPassword } from '../../accounts/recovery.ts';
import { agendaRows, dynamicUserRows, seedRow, staticRoleRows } from '../../accounts/storage-keys.ts';
import { configRoutes } from './config.ts';
import { CONNECTIONS, pluginsIn, RETIRED } from './connection.ts';
import { credsRoute } from './creds.ts';
import { databaseEvents } from './events.ts';
import { KEPT } from './kept.ts';
import { operationRoutes } from './operations.ts';
import { connectionPutBack, rolePutBack, staticRolePutBack } from './put-back.ts';
import { databaseRecovery } from './recovery.ts';
import { ROLES, STATIC_ROLES } from './role.ts';
import { roleRoutes } from './roles.ts';
import { staticCredsRoutes } from './static-creds.ts';
import { staticRoleRoutes } from './static-roles.ts';
import { upkeep } from './upkeep.ts';
import { userLeases } from './user.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles|static-roles|static-creds|config)/ };

const databaseKeys: KeyTable = keyTable([
  // Its URL and its TLS settings may hold credentials too.
  {
    keys: CONNECTIONS,
    class: 'credential',
    putBack: [connectionPutBack],
    recover: asLastConfigured,
    restore: 'omit',
  },
  {
    keys: 'password/root/',
    class: 'key-material',
    keyPath: 'config/',
    describedAt: ['config/{name}'],
    putBack: [connectionPutBack],
    recover: recoverPassword,
    restore: 'omit',
  },
  { keys: RETIRED, class: 'index', path: 'config' },
  { keys: ROLES, class: 'grant', putBack: [rolePutBack] },
  ...staticRoleRows(STATIC_ROLES, staticRolePutBack),
  seedRow('config'),
  ...dynamicUserRows('config', KEPT),
  { keys: 'left-user/', class: 'index', path: 'creds', isLocal: true, recover: asLastStored },
  ...agendaRows('config'),
]);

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
