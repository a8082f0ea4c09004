/** The TLS certificate auth method. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { crlRefreshJob } from './crl-refresh.ts';
import { certRecovery } from './recovery.ts';
import { certRenewal, certRenewalCheck, roleOfRenewal } from './renewal.ts';
import { certRoutes } from './routes.ts';
import { certKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^(?:certs|config$)/ };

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
