/** The cubbyhole: private storage for each token. */

import type { Backend } from '../../../model/logical/backend.ts';
import { ALL_PATHS, type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { cubbyholeRoutes } from './routes.ts';
import { cubbyholeKeys } from './storage-keys.ts';

const SERVING: Serving = {
  inSnapshots: ALL_PATHS,
  onWorkers: ALL_PATHS,
  isClusterLocal: true,
  usesNoThreads: true,
};

export const cubbyholeBackend: Backend = {
  name: 'cubbyhole',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: cubbyholeKeys,
  once: true,
  routes: served(SERVING, cubbyholeRoutes),
};
