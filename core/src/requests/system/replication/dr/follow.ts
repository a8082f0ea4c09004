import { sysReplicationDrFollow } from '@holdfast/api/endpoints/sys-replication-failover';
import { systemRoute } from '../../../kernel/core.ts';
import { workflowHandlers } from './workflow.ts';

export const replicationDrFollowRoute = systemRoute(sysReplicationDrFollow, workflowHandlers('follow'));
