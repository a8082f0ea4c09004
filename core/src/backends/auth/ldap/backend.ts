/** Logins with the name and password of an account in an LDAP directory. */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { ACCOUNT_RECOVERY } from '../../accounts/recovery.ts';
import { upkeepJob } from '../../accounts/upkeep.ts';
import { folded, NAME_LENGTH_MAX } from '../../directory/names.ts';
import { rootDuty } from '../../directory/rotation.ts';
import { connectionRows } from '../../directory/storage-keys.ts';
import { configRoutes } from './config.ts';
import { loginRoute } from './login.ts';
import { GROUPS, mappingRoutes, USERS } from './mappings.ts';
import { ldapRenewal, ldapRenewalCheck } from './renewal.ts';

const SERVING: Serving = { inSnapshots: /^(?:groups|users|config$)/ };

const ldapAuthKeys: KeyTable = keyTable([
  { keys: USERS, class: 'grant', kind: 'user', path: 'users/' },
  { keys: GROUPS, class: 'grant', kind: 'ldap-group', path: 'groups/' },
  ...connectionRows('config/rotate-root'),
]);

export const ldapAuthBackend: Backend = {
  name: 'ldap',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: ldapAuthKeys,
  tracksRestores: true,
  callsPerRequest: true,
  routes: served(SERVING, [...configRoutes, ...mappingRoutes, loginRoute]),
  jobs: [upkeepJob({ engine: 'ldap', duties: { root: rootDuty }, intervalMs: 5000 })],
  renewalCheck: ldapRenewalCheck,
  renewedTimes: ldapRenewal,
  // All spellings of a name count against one limit.
  userOf: ({ username }) =>
    typeof username === 'string' ? folded(username.slice(0, NAME_LENGTH_MAX)) : undefined,
  recovery: {
    ...ACCOUNT_RECOVERY,
    items: () => [
      recoverableDocuments('user', USERS, 'users/'),
      recoverableDocuments('ldap-group', GROUPS, 'groups/'),
    ],
  },
};
