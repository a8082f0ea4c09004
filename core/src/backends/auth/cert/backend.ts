/** The TLS certificate auth method. */
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { CONFIG, configRoute } from './config.ts';
import { crlRefreshJob } from './crl-refresh.ts';
import { LISTS, SERIALS } from './lists.ts';
import { loginRoute } from './login.ts';
import { crlPutBack } from './put-back.ts';
import { certRecovery, recoverGroup, recoverRole, restoreList } from './recovery.ts';
import { certRenewal, certRenewalCheck, roleOfRenewal } from './renewal.ts';
import { listRoutes } from './revocation-lists.ts';
import { ROLES, roleRoutes } from './role.ts';

const SERVING: Serving = { inSnapshots: /^(?:certs|config$)/ };

export const certRoutes: readonly Route[] = [configRoute, ...roleRoutes, ...listRoutes, loginRoute];

const certKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config' },
  { keys: ROLES, class: 'grant', path: 'certs/', recover: recoverRole, isLogin: true },
  { keys: LISTS, class: 'revocation', putBack: [crlPutBack], restore: restoreList },
  { keys: SERIALS, class: 'revocation', putBack: [crlPutBack], recover: recoverGroup, restore: 'omit' },
]);

export const certBackend: Backend = {
  name: 'cert',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: certKeys,
  routes: served(SERVING, certRoutes),
  roleOfToken: ({ metadata }) => metadata['cert_name'],
  renewedTimes: certRenewal,
  mustAdmitRenewal: roleOfRenewal,
  renewalCheck: certRenewalCheck,
  jobs: [crlRefreshJob],
  recovery: certRecovery,
};
