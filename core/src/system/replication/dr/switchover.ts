import { sysReplicationDrSwitchover } from '@holdfast/api/endpoints/sys-replication-failover';
import { systemRoute } from '../../../kernel/core.ts';
import { verbHandlers } from './verb.ts';

export const replicationDrSwitchoverRoute = systemRoute(
  sysReplicationDrSwitchover,
  verbHandlers('switchover'),
);
