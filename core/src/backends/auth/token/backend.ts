/** Tokens, which every cluster has at auth/token/. */

import type { Backend } from '../../../model/logical/backend.ts';
import { grantingRows } from '../../../model/logical/lost-writes.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { moveEntries } from '../../../model/mounts/split-view.ts';
import { tokenRecovery } from './recovery.ts';
import { ROLES } from './role.ts';
import { tokenRoutes } from './routes.ts';

export const tokenBackend: Backend = {
  name: 'token',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  once: true,
  routes: tokenRoutes,
  async migrate(tx) {
    const moved = await moveEntries(tx, ROLES);
    return { moved, cursor: moved > 0 ? '' : undefined };
  },
  recovery: tokenRecovery,
  putBack: [grantingRows('role', ROLES.from, 'roles/'), grantingRows('role', ROLES.to, 'roles/')],
};
