/** The SSH secrets engine: certificates that hosts verify themselves, and one-time passwords that they verify with this server. */

import { sshTidyDynamicKeys } from '@holdfast/api/endpoints/ssh';
import type { Backend } from '../../../model/logical/backend.ts';
import { route } from '../../../model/logical/context.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { authorityRoutes } from './authority.ts';
import { sshEvents } from './events.ts';
import { issuerRoutes } from './issuers.ts';
import { credsRoute, lookupRoute, revivedPassword, revokePassword, verifyRoute } from './otp.ts';
import { sshRecovery } from './recovery.ts';
import { roleRoute, rolesRoute, zeroAddressRoute } from './roles.ts';
import { issueRoute, signRoute } from './sign.ts';
import { sshKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles|issuers?|config)(?:\/[^/]+)?$/, onWorkers: /^sign\// };

export const sshBackend: Backend = {
  name: 'ssh',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: sshKeys,
  events: sshEvents,
  routes: served(SERVING, [
    rolesRoute,
    roleRoute,
    zeroAddressRoute,
    credsRoute,
    lookupRoute,
    verifyRoute,
    signRoute,
    issueRoute,
    ...authorityRoutes,
    ...issuerRoutes,
    route(sshTidyDynamicKeys, { delete: async () => ({ data: { message: 'Removed 0 of 0 host keys.' } }) }),
  ]),
  secrets: { revoke: revokePassword },
  recovery: sshRecovery,
  revived: revivedPassword,
};
