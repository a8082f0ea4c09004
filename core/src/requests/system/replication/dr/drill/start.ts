/** Starts a drill. */
import { sysDrillStart } from '@holdfast/api/endpoints/sys-drill';
import { parseChecks } from '../../../../../backup/drill/checks.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillStartRoute = systemRoute(sysDrillStart, {
  update: async ({ core, fields, request }) => {
    const order = {
      checks: parseChecks(fields.checks),
      token: fields.token,
      holdMs: fields.hold ?? 0,
      from: request,
    };
    return { data: { id: core.drills.start(order) } };
  },
});
