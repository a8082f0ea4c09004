import { sysInFlightReq } from '@holdfast/api/endpoints/sys-watching';
import { systemRoute } from '../kernel/core.ts';

export const inFlightReqRoute = systemRoute(sysInFlightReq, {
  read: async ({ core }) => ({ bare: { ...(await core.workers?.listInFlight()), ...core.inFlight.list() } }),
});
