import { sysReplicationDrSecondaryStrandedRecords } from '@holdfast/api/endpoints/sys-replication';
import { systemRoute } from '../../../../../kernel/core.ts';
import { exportSet } from '../../stranded/records.ts';

export const replicationDrSecondaryStrandedRecordsRoute = systemRoute(
  sysReplicationDrSecondaryStrandedRecords,
  {
    read: ({ core, fields }) => exportSet(core, fields.id, fields.from, fields.limit),
  },
);
