import { sysReplicationDrPrimaryCarriedRekey } from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { systemRoute } from '../../../../kernel/core.ts';

export const replicationDrPrimaryCarriedRekeyRoute = systemRoute(sysReplicationDrPrimaryCarriedRekey, {
  update: async ({ core, fields }) => ({ data: { lacking: await core.replication.lostRekey.take(fields) } }),
});
