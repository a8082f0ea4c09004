import {
  sysReplicationDrHooks,
  sysReplicationDrHooksTest,
} from '@holdfast/api/endpoints/sys-replication-hooks';
import { systemRoute } from '../../../kernel/core.ts';
import { shows } from '../status.ts';

export const hookRoutes = [
  systemRoute(sysReplicationDrHooks, { read: shows(({ hooks }) => hooks.status()) }),
  systemRoute(sysReplicationDrHooksTest, {
    update: async ({ core, fields }) => ({ data: await core.replication.hooks.test(fields.name) }),
  }),
];
