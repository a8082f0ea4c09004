/** The SSH secrets engine: certificates that hosts verify themselves, and one-time passwords that they verify with this server. */
import { sshTidyDynamicKeys } from '@holdfast/api/endpoints/ssh';
import type { Backend } from '../../../model/logical/backend.ts';
import { route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { type EventSource, eventFamily } from '../../../model/logical/mount-events.ts';
import { unlessSpent } from '../../../model/logical/restore.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { authorityRoutes } from './authority.ts';
import { KEY } from './issuer.ts';
import { issuerRoutes } from './issuers.ts';
import { otpRoutes, PASSWORDS, revivedPassword, revokePassword } from './otp.ts';
import { DEFAULT_ISSUER, ISSUERS, lostPasswords } from './put-back.ts';
import { recoverIssuers, restoreIssuers, sshRecovery } from './recovery.ts';
import { ROLES, ZERO_ADDRESS } from './role.ts';
import { roleRoutes } from './roles.ts';
import { issueRoute, signRoute } from './sign.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles|issuers?|config)(?:\/[^/]+)?$/, onWorkers: /^sign\// };

const { types, event } = eventFamily('ssh', { 'issuers-write': ['config/ca', 'config/ca'] });

/**
 * The events of an SSH mount. One storage entry holds all CAs and names the default, so one event type covers every step of a CA
 * rotation.
 */
const sshEvents: EventSource = {
  types,
  eventsOf: ({ key }) => (key === KEY ? [event('issuers-write')] : []),
};

const sshKeys: KeyTable = keyTable([
  {
    keys: KEY,
    class: 'key-material',
    keyPath: 'config/ca',
    describedAt: ['config/ca', 'config/issuers', 'issuer/{issuer_ref}'],
    putBack: [ISSUERS, DEFAULT_ISSUER],
    recover: recoverIssuers,
    restore: restoreIssuers,
  },
  { keys: ROLES, class: 'grant', path: 'roles/' },
  { keys: ZERO_ADDRESS, class: 'setting', path: 'config/zeroaddress', restrictions: ifPresent },
  { keys: PASSWORDS, class: 'ephemeral', isLocal: true, putBack: [lostPasswords], restore: unlessSpent },
]);

export const sshBackend: Backend = {
  name: 'ssh',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: sshKeys,
  events: sshEvents,
  routes: served(SERVING, [
    ...roleRoutes,
    ...otpRoutes,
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
