/** The cubbyhole: a place of its own for each token. */

import type { Backend } from '../../../model/logical/backend.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { cubbyholeRoutes } from './routes.ts';
import { cubbyholeKeys } from './storage-keys.ts';

export const cubbyholeBackend: Backend = {
  name: 'cubbyhole',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: cubbyholeKeys,
  once: true,
  routes: cubbyholeRoutes,
};
