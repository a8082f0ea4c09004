import { sysReplicationDrFailover } from '@holdfast/api/endpoints/sys-replication-failover';
import { systemRoute } from '../../../kernel/core.ts';
import { workflowHandlers } from './workflow.ts';

export const replicationDrFailoverRoute = systemRoute(sysReplicationDrFailover, workflowHandlers('failover'));
