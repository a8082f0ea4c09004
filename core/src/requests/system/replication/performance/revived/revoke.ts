import { sysReplicationPerformanceRevivedRevoke } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../../kernel/core.ts';
import { revokeRevived } from '../../dr/revived/revoke.ts';

export const performanceRevivedRevokeRoute = systemRoute(sysReplicationPerformanceRevivedRevoke, {
  update: revokeRevived,
});
