/** The AppRole auth method: machines log in with a role ID and a secret ID. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { orphanedSecretIds, secretIdExpiry } from './expiry.ts';
import { approleRecovery } from './recovery.ts';
import { approleRenewal } from './renewal.ts';
import { approleRoutes } from './routes.ts';
import { approleKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^role(?:\/[^/]+)?$/, onWorkers: /^login$/, usesNoThreads: true };

export const approleBackend: Backend = {
  name: 'approle',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: approleKeys,
  routes: served(SERVING, approleRoutes),
  roleOfToken: ({ metadata }) => metadata['role_name'],
  renewedTimes: approleRenewal,
  mustAdmitRenewal: approleRenewal,
  userOf: ({ role_id: roleId }) => (typeof roleId === 'string' ? roleId : undefined),
  jobs: [secretIdExpiry, orphanedSecretIds],
  recovery: approleRecovery,
};
