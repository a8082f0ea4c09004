/** Logins with a user name and a password. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { userpassRecovery } from './recovery.ts';
import { userpassRenewal } from './renewal.ts';
import { userpassRoutes } from './routes.ts';
import { userpassKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^users/ };

export const userpassBackend: Backend = {
  name: 'userpass',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: userpassKeys,
  routes: served(SERVING, userpassRoutes),
  renewedTimes: userpassRenewal,
  mustAdmitRenewal: userpassRenewal,
  userOf: ({ username }) => (typeof username === 'string' ? username.toLowerCase() : undefined),
  recovery: userpassRecovery,
};
