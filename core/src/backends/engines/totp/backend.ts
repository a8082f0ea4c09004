/** The TOTP secrets engine: generates codes like an authenticator app, or validates them for a service. */

import type { Backend } from '../../../model/logical/backend.ts';
import { keyEvents } from '../../../model/logical/mount-events.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { codeRoute } from './code.ts';
import { KEYS } from './key.ts';
import { keyRoute, keysRoute } from './keys.ts';
import { totpRecovery } from './recovery.ts';
import { spentCleanup } from './spent.ts';
import { totpKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: /^keys/ };

export const totpBackend: Backend = {
  name: 'totp',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: totpKeys,
  events: keyEvents('totp', KEYS, 'keys/*'),
  routes: served(SERVING, [keysRoute, keyRoute, codeRoute]),
  jobs: [spentCleanup],
  recovery: totpRecovery,
};
