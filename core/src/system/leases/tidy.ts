import { sysLeasesTidy } from '@holdfast/api/endpoints/sys-leases';
import { systemRoute } from '../../kernel/core.ts';
import { startTidy } from '../../leases/tidy.ts';

export const leasesTidyRoute = systemRoute(sysLeasesTidy, {
  update: ({ tx }) => startTidy(tx),
});
