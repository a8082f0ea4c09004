/** Logins of the members of a GitHub organization. */

import type { Backend } from '../../../model/logical/backend.ts';
import { documents } from '../../../model/logical/recovery.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { TEAMS, USERS } from './mappings.ts';
import { githubPutBack } from './put-back.ts';
import { githubRenewal, githubRenewalCheck } from './renewal.ts';
import { githubRoutes } from './routes.ts';

export const githubBackend: Backend = {
  name: 'github',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  callsPerRequest: true,
  routes: githubRoutes,
  renewalCheck: githubRenewalCheck,
  renewedTimes: githubRenewal,
  recovery: {
    items: () => [documents('team mapping', TEAMS, TEAMS), documents('user mapping', USERS, USERS)],
  },
  putBack: githubPutBack,
};
