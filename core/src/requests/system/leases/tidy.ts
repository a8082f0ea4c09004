/** sys/leases/tidy: requests a background scan of the lease indexes. */
import { sysLeasesTidy } from '@holdfast/api/endpoints/sys-leases';
import { startTidy } from '../../../model/leases/tidy.ts';
import { systemRoute } from '../../kernel/core.ts';

export const leasesTidyRoute = systemRoute(sysLeasesTidy, {
  update: ({ tx }) => startTidy(tx),
});
