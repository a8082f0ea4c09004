/** sys/export/snapshot: downloads the snapshot that an export to Vault or OpenBao has produced. */
import { sysExportSnapshot } from '@holdfast/api/endpoints/sys-export';
import { EMPTY } from '../../../base/bytes.ts';
import { systemRoute } from '../../kernel/core.ts';
import { requireExportControl, requireRootTokenId } from './access.ts';

export const exportSnapshotRoute = systemRoute(sysExportSnapshot, {
  async read(context) {
    const operator = requireRootTokenId(context);
    const archive = requireExportControl(context).byNonce(context.fields.nonce).archive(operator);
    return { raw: { contentType: 'application/gzip', bytes: EMPTY, archive } };
  },
});
