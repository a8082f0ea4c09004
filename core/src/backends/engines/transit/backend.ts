/** Encryption as a service: keys that never leave the server. */

import type { Backend } from '../../../model/logical/backend.ts';
import { keysAt } from '../../../model/logical/key-material.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { autoRotation } from './auto-rotate.ts';
import { transitPutBack } from './put-back.ts';
import { transitSettings } from './put-back-settings.ts';
import { transitRecovery } from './recovery.ts';
import { transitRoutes } from './routes.ts';

export const transitBackend: Backend = {
  name: 'transit',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keyMaterial: keysAt(
    [
      [/^version\/([^/]+)\/.+$/s, 'keys/$1'],
      [/^wrapping-key$/, 'wrapping_key'],
    ],
    ['keys/{name}'],
  ),
  routes: transitRoutes,
  jobs: [autoRotation],
  recovery: transitRecovery,
  putBack: [transitPutBack, ...transitSettings],
};
