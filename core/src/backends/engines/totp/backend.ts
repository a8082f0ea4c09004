/** Codes that change with the time: the server stands in for an authenticator app, or for the service that asks. */

import type { Backend } from '../../../model/logical/backend.ts';
import { keysAt } from '../../../model/logical/key-material.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { codeRoute } from './code.ts';
import { keyRoute, keysRoute } from './keys.ts';
import { totpPutBack } from './put-back.ts';
import { totpRecovery } from './recovery.ts';
import { SPENT, SPENT_FOR, spentCleanup } from './spent.ts';

export const totpBackend: Backend = {
  name: 'totp',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keyMaterial: keysAt([[/^key\/(.+)$/s, 'keys/$1']], ['keys/{name}']),
  routes: [keysRoute, keyRoute, codeRoute],
  jobs: [spentCleanup],
  localPaths: [SPENT, SPENT_FOR],
  recovery: totpRecovery,
  putBack: totpPutBack,
};
