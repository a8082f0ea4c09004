/** The running drill and the earlier ones. */
import { sysDrillStatus } from '@holdfast/api/endpoints/sys-drill';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillStatusRoute = systemRoute(sysDrillStatus, {
  read: async ({ core }) => ({ data: await core.drills.status() }),
});
