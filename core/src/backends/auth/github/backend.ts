/** Logins of the members of a GitHub organization. */

import type { Backend } from '../../../model/logical/backend.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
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
  putBack: githubPutBack,
};
