/** sys/export/snapshot: downloads the snapshot that an export to Vault or OpenBao has produced. */
import { sysExportSnapshot } from '@holdfast/api/endpoints/sys-export';
import { EMPTY } from '../../../base/bytes.ts';
import { systemRoute } from '../../kernel/core.ts';
import { exportsOf, operatorOf } from './access.ts';

export const exportSnapshotRoute = systemRoute(sysExportSnapshot, {
  async read(context) {
    const operator = operatorOf(context);
    const archive = exportsOf(context).byNonce(context.fields.nonce).archive(operator);
    return { raw: { contentType: 'application/gzip', bytes: EMPTY, archive } };
  },
});
