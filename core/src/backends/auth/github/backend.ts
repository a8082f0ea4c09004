/** Logins of the members of a GitHub organization. */

import type { Backend } from '../../../model/logical/backend.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { TEAMS, USERS } from './mappings.ts';
import { githubRenewal, githubRenewalCheck } from './renewal.ts';
import { githubRoutes } from './routes.ts';
import { githubKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^(?:map\/|config$)/ };

export const githubBackend: Backend = {
  name: 'github',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: githubKeys,
  callsPerRequest: true,
  routes: served(SERVING, githubRoutes),
  renewalCheck: githubRenewalCheck,
  renewedTimes: githubRenewal,
  recovery: {
    items: () => [
      recoverableDocuments('team mapping', TEAMS, TEAMS),
      recoverableDocuments('user mapping', USERS, USERS),
    ],
  },
};
