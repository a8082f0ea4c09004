/** The AWS secrets engine: IAM users that are deleted with their leases, STS credentials, and rotated access keys. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { AWS_EVENTS, reporting } from '../../accounts/events.ts';
import { exclusively } from '../../accounts/locks.ts';
import { type Duty, upkeepJob } from '../../accounts/upkeep.ts';
import { refreshKept } from './account.ts';
import { configRoute } from './config.ts';
import { credsRoutes } from './creds.ts';
import { awsEvents } from './events.ts';
import { userLeases } from './iam-user.ts';
import { leaseConfigRoute } from './lease-config.ts';
import { SEARCH, searchLostUsers } from './lost-users.ts';
import { awsRecovery } from './recovery.ts';
import { roleRoutes } from './roles.ts';
import { maintainRoot, rotateRootRoute } from './root-rotation.ts';
import { RETIRED, STATIC_ROLES } from './static-role.ts';
import { staticRoutes } from './static-roles.ts';
import { deleteRetired, maintainStatic } from './static-rotation.ts';
import { awsKeys } from './storage-keys.ts';

/**
 * The background tasks, by kind: rotating the root access key, searching for IAM users whose leases a failover lost, rotating the
 * keys of static roles, and deleting the keys of deleted ("retired") static roles.
 */
const DUTIES: Readonly<Record<string, Duty>> = {
  root: { prefix: 'root/', run: maintainRoot },
  search: {
    prefix: 'search/',
    runsOnSecondary: true,
    run: (external, _name, mount) => exclusively(external, SEARCH, () => searchLostUsers(external, mount)),
  },
  static: {
    prefix: STATIC_ROLES,
    run: (external, name) =>
      exclusively(external, `static/${name}`, () => maintainStatic(external, name)).catch(
        reporting(external, AWS_EVENTS.event('rotate-fail', name)),
      ),
  },
  retired: { prefix: RETIRED, run: deleteRetired },
};

const SERVING: Serving = { inSnapshots: /^(?:(?:static-)?roles|config\/(?:root|lease)$)/ };

export const awsBackend: Backend = {
  name: 'aws',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: awsKeys,
  events: awsEvents,
  callsPerRequest: true,
  routes: served(SERVING, [
    configRoute,
    leaseConfigRoute,
    rotateRootRoute,
    ...roleRoutes,
    ...credsRoutes,
    ...staticRoutes,
  ]),
  jobs: [upkeepJob({ engine: 'aws', duties: DUTIES, before: refreshKept })],
  secrets: userLeases,
  recovery: awsRecovery,
};
