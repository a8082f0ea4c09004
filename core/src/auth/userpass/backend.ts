/** Logins with a user name and a password. */

import type { Backend } from '../../logical/backend.ts';
import { namedRows } from '../../logical/lost-writes.ts';
import { CORE_PLUGIN_VERSION } from '../../mounts/catalog.ts';
import { userpassRenewal } from './renewal.ts';
import { userpassRevived } from './revived.ts';
import { userpassRoutes } from './routes.ts';
import { USERS } from './user.ts';

export const userpassBackend: Backend = {
  name: 'userpass',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  routes: userpassRoutes,
  putBack: namedRows('user', USERS, 'users/'),
  revived: userpassRevived,
  renewedTimes: userpassRenewal,
  userOf: ({ username }) => (typeof username === 'string' ? username.toLowerCase() : undefined),
};
