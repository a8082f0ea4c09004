import { sysReplicationDrFailback } from '@holdfast/api/endpoints/sys-replication-failover';
import { systemRoute } from '../../../kernel/core.ts';
import { workflowHandlers } from './workflow.ts';

export const replicationDrFailbackRoute = systemRoute(sysReplicationDrFailback, workflowHandlers('failback'));
