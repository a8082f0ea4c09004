import { sysReplicationDrLostRekeyCarryOver } from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { badRequest } from '../../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { requireUnlessOpen } from '../../../required-token.ts';
import { checkExactParameters } from '../exact-parameters.ts';

export const replicationDrLostRekeyCarryOverRoute = systemRoute(sysReplicationDrLostRekeyCarryOver, {
  async update(call) {
    const { core, fields, request } = call;
    await requireUnlessOpen(call, 'rekey');
    checkExactParameters('carry-over', sysReplicationDrLostRekeyCarryOver, request);
    if (fields.primary_token === '')
      throw badRequest('a carry-over needs "primary_token", a sudo token of the primary');
    return { data: await core.replication.lostRekey.carryOver(fields.primary_token) };
  },
});
