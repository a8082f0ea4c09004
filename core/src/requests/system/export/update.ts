/** sys/export/update: submits a key share for an export to Vault or OpenBao, and returns its progress. */
import { sysExportUpdate } from '@holdfast/api/endpoints/sys-export';
import { wipe } from '../../../base/bytes.ts';
import { decodeShare } from '../../../storage/seal/share-text.ts';
import { systemRoute } from '../../kernel/core.ts';
import { requireExportControl } from './access.ts';

export const exportUpdateRoute = systemRoute(sysExportUpdate, {
  async update(context) {
    const { fields, request } = context;
    const steps = requireExportControl(context).byNonce(fields.nonce);
    if (fields.key !== '') {
      const share = decodeShare(fields.key);
      await steps.submit(share, request.remoteAddress).finally(() => wipe(share));
    }
    return { data: steps.attempt() };
  },
});
