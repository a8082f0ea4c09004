/**
 * The endpoints for a lost rekey: one that the former primary completed, but that a failover did not replicate. That cluster
 * refuses to rejoin, because it would return to the retired key shares. The operator either carries the rekey over to the new
 * primary, or confirms with a quorum of the new primary's shares that those still exist. Nobody can log in to that
 * cluster, so these endpoints are open like those that generate an operation token.
 */
import {
  sysReplicationDrLostRekey,
  sysReplicationDrLostRekeyCarryOver,
  sysReplicationDrLostRekeyConfirm,
} from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { badRequest } from '../../../../base/refusal.ts';
import { shareText, withShare } from '../../../../storage/seal/share-text.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { requireUnlessOpen } from '../../required-token.ts';
import { statusHandler } from '../status.ts';
import { checkExactParameters } from './exact-parameters.ts';

export const lostRekeyRoutes = [
  systemRoute(sysReplicationDrLostRekey, { read: statusHandler(({ lostRekey }) => lostRekey.status()) }),
  systemRoute(sysReplicationDrLostRekeyCarryOver, {
    async update(call) {
      const { core, fields, request } = call;
      await requireUnlessOpen(call, 'generate-operation-token');
      checkExactParameters('carry-over', sysReplicationDrLostRekeyCarryOver, request);
      if (fields.primary_token === '')
        throw badRequest('a carry-over needs "primary_token", a sudo token of the primary');
      return { data: await core.replication.lostRekey.carryOver(fields.primary_token) };
    },
  }),
  systemRoute(sysReplicationDrLostRekeyConfirm, {
    async update(call) {
      await requireUnlessOpen(call, 'generate-operation-token');
      return withShare(shareText(call.fields.key), async (share) => ({
        data: await call.core.replication.lostRekey.confirm(share, call.request.remoteAddress),
      }));
    },
  }),
];
