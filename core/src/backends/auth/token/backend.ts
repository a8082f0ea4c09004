/** Tokens, which every cluster has at auth/token/. */

import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { moveEntries } from '../../../model/mounts/split-view.ts';
import { tokenRecovery } from './recovery.ts';
import { ROLES } from './role.ts';
import { tokenRoutes } from './routes.ts';
import { tokenKeys } from './storage-keys.ts';

const SERVING: Serving = {
  inSnapshots: /^roles/,
  onWorkers: /^create/,
  readsOnWorkers: true,
  isClusterLocal: true,
  usesNoThreads: true,
};

export const tokenBackend: Backend = {
  name: 'token',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: tokenKeys,
  once: true,
  routes: served(SERVING, tokenRoutes),
  async migrate(tx) {
    const moved = await moveEntries(tx, ROLES);
    return { moved, cursor: moved > 0 ? '' : undefined };
  },
  recovery: tokenRecovery,
};
