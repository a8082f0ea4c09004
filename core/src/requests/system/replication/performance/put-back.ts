import {
  sysReplicationPerformancePutBack,
  sysReplicationPerformancePutBackSet,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { compareSet, putBack, surveySets } from '../dr/put-back.ts';

export const performancePutBackRoute = systemRoute(sysReplicationPerformancePutBack, { read: surveySets });

export const performancePutBackSetRoute = systemRoute(sysReplicationPerformancePutBackSet, {
  read: compareSet,
  update: putBack,
});
