/** Logins of IAM principals and EC2 instances. */
import { isObject } from '@holdfast/api/values';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastWritten } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { asLastConfigured } from '../../accounts/recovery.ts';
import { agendaRows, rootKeyRow } from '../../accounts/storage-keys.ts';
import { ACCESS_LIST, accessListRoutes } from './access-list.ts';
import { CERTIFICATES, certificateRoutes } from './certificates.ts';
import { CLIENT_CONFIG, clientRoute, rotateRootRoute, rotationJob } from './client-config.ts';
import { DENY_LIST, decodeTag, denyListRoutes } from './deny-list.ts';
import { IDENTITY_CONFIG, identityRoute } from './identity-config.ts';
import { loginRoute } from './login.ts';
import { accessListPutBack, clientPutBack } from './put-back.ts';
import { awsAuthRecovery, recoverClient, recoverRole, recoverStsRole } from './recovery.ts';
import { awsRenewal, awsRenewalCheck, loginOf } from './renewal.ts';
import { ROLES } from './role.ts';
import { roleTagRoute } from './role-tag.ts';
import { roleRoutes } from './roles.ts';
import { STS_ROLES, stsRoleRoutes } from './sts-roles.ts';
import { ACCESS_TIDY, DENY_TIDY, tidyJob, tidyRoutes } from './tidy.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles?(?:\/|$)|config\/(?!rotate))/ };

export const awsAuthRoutes: readonly Route[] = [
  clientRoute,
  rotateRootRoute,
  identityRoute,
  ...certificateRoutes,
  ...stsRoleRoutes,
  ...roleRoutes,
  roleTagRoute,
  loginRoute,
  ...accessListRoutes,
  ...denyListRoutes,
  ...tidyRoutes,
];

const awsAuthKeys: KeyTable = keyTable([
  { keys: ROLES, class: 'grant', path: ROLES, recover: recoverRole },
  {
    keys: CLIENT_CONFIG,
    class: 'setting',
    putBack: [clientPutBack],
    recover: recoverClient,
    restore: 'omit',
  },
  rootKeyRow(CLIENT_CONFIG, clientPutBack),
  { keys: IDENTITY_CONFIG, class: 'setting', path: IDENTITY_CONFIG, restrictions: 'none' },
  { keys: ACCESS_TIDY.settings, class: 'setting', path: ACCESS_TIDY.settings, restrictions: 'none' },
  { keys: DENY_TIDY.settings, class: 'setting', path: DENY_TIDY.settings, restrictions: 'none' },
  { keys: CERTIFICATES, class: 'grant', kind: 'certificate', path: CERTIFICATES, recover: asLastConfigured },
  { keys: STS_ROLES, class: 'grant', kind: 'sts-role', path: STS_ROLES, recover: recoverStsRole },
  {
    keys: DENY_LIST,
    class: 'revocation',
    kind: 'denied-role-tag',
    path: (name) => DENY_LIST + decodeTag(name),
  },
  {
    keys: ACCESS_LIST,
    class: 'revocation',
    isLocal: true,
    putBack: [accessListPutBack],
    recover: asLastWritten,
  },
  ...agendaRows('config/rotate-root'),
]);

export const awsAuthBackend: Backend = {
  name: 'aws',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: awsAuthKeys,
  callsPerRequest: true,
  routes: served(SERVING, awsAuthRoutes),
  roleOfToken: ({ internal }) => (isObject(internal) ? String(internal['roleName']) : undefined),
  renewedTimes: awsRenewal,
  mustAdmitRenewal: loginOf,
  renewalCheck: awsRenewalCheck,
  jobs: [tidyJob, rotationJob],
  recovery: awsAuthRecovery,
};
