import {
  sysReplicationPerformanceStranded,
  sysReplicationPerformanceStrandedSet,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { dropSet, listSets, showSet } from '../dr/stranded.ts';

export const performanceStrandedRoute = systemRoute(sysReplicationPerformanceStranded, {
  read: ({ core }) => listSets(core),
});

export const performanceStrandedSetRoute = systemRoute(sysReplicationPerformanceStrandedSet, {
  read: ({ core, fields }) => showSet(core, fields.id, fields.from, fields.limit),
  delete: ({ core, fields }) => dropSet(core, fields.id),
});
