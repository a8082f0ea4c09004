/** Logins with a certificate of TLS. */

import type { Backend } from '../../logical/backend.ts';
import { deletedRows, namedRows } from '../../logical/lost-writes.ts';
import { CORE_PLUGIN_VERSION } from '../../mounts/catalog.ts';
import { newerListsJob } from './newer-lists.ts';
import { certRenewal, certRenewalCheck } from './renewal.ts';
import { ROLES } from './role.ts';
import { certRoutes } from './routes.ts';

export const certBackend: Backend = {
  name: 'cert',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  routes: certRoutes,
  putBack: namedRows('role', ROLES, 'certs/'),
  revived: deletedRows('role', ROLES),
  renewedTimes: certRenewal,
  renewalCheck: certRenewalCheck,
  jobs: [newerListsJob],
};
