import { sysReplicationDrLostRekey } from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const replicationDrLostRekeyRoute = systemRoute(sysReplicationDrLostRekey, {
  async read(call) {
    checkListener(call);
    return { data: await call.core.replication.lostRekey.status() };
  },
});
