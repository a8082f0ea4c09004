import { sysReplicationDrSecondaryOperationTokenDelete } from '@holdfast/api/endpoints/sys-replication';
import { NO_CONTENT } from '../../../../../../model/logical/request.ts';
import { systemRoute } from '../../../../../kernel/core.ts';

export const replicationDrSecondaryOperationTokenDeleteRoute = systemRoute(
  sysReplicationDrSecondaryOperationTokenDelete,
  {
    async update({ core }) {
      await core.replication.deleteOperationToken();
      return NO_CONTENT;
    },
  },
);
