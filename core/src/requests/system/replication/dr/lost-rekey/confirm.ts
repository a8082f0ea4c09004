import { sysReplicationDrLostRekeyConfirm } from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { wipe } from '../../../../../base/bytes.ts';
import { decodeShare, shareText } from '../../../../../storage/seal/share-text.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { requireUnlessOpen } from '../../../required-token.ts';

export const replicationDrLostRekeyConfirmRoute = systemRoute(sysReplicationDrLostRekeyConfirm, {
  async update(call) {
    await requireUnlessOpen(call, 'rekey');
    const share = decodeShare(shareText(call.fields.key));
    try {
      return { data: await call.core.replication.lostRekey.confirm(share, call.request.remoteAddress) };
    } finally {
      wipe(share);
    }
  },
});
