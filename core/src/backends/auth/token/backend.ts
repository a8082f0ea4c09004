/** Tokens, which every cluster has at auth/token/. */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { moveEntries } from '../../../model/mounts/split-view.ts';
import { ROLES, rolesIn } from './role.ts';
import { tokenRoutes } from './routes.ts';

const SERVING: Serving = {
  inSnapshots: /^roles/,
  onWorkers: /^create/,
  readsOnWorkers: true,
  isClusterLocal: true,
  usesNoThreads: true,
};

const ROLE = recoverableDocuments('role', '', 'roles/');

/**
 * Recovery of token roles from a snapshot. Tokens are never recovered. The roles are stored outside the mount's own storage, so the
 * plan gets the views from `rolesIn`, for the snapshot (`past`) and for the live cluster.
 */
const tokenRecovery: Recovery = {
  items: () => [
    {
      ...ROLE,
      async plan(at, from, to) {
        const past = { ...at.past, view: await rolesIn(at.past.view) };
        return ROLE.plan({ ...at, view: await rolesIn(at.tx), past }, from, to);
      },
    },
  ],
};

/** The storage keys of token roles, before and after a cluster joins a performance replication set. Tokens belong to `sys/`. */
export const tokenKeys: KeyTable = keyTable([
  { keys: ROLES.from, class: 'grant', path: 'roles/' },
  { keys: ROLES.to, class: 'grant', path: 'roles/' },
]);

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
