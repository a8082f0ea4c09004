/** The endpoints that show and test hooks, which the active node runs after a replication role change. */
import {
  sysReplicationDrHooks,
  sysReplicationDrHooksTest,
} from '@holdfast/api/endpoints/sys-replication-hooks';
import { systemRoute } from '../../../kernel/core.ts';
import { statusHandler } from '../status.ts';

export const hookRoutes = [
  systemRoute(sysReplicationDrHooks, { read: statusHandler(({ hooks }) => hooks.status()) }),
  systemRoute(sysReplicationDrHooksTest, {
    update: async ({ core, fields }) => ({ data: await core.replication.hooks.test(fields.name) }),
  }),
];
