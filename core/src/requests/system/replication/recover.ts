/** sys/replication/recover: restarts replication, to reset a connection that hangs. */
import {
  sysReplicationDrSecondaryRecover,
  sysReplicationRecover,
} from '@holdfast/api/endpoints/sys-replication';
import { systemRoutes } from '../../kernel/core.ts';

export const recoverRoutes = systemRoutes([sysReplicationRecover, sysReplicationDrSecondaryRecover], {
  update: ({ core }) => core.replication.recover(),
});
