/** sys/export/complete: marks an export to Vault or OpenBao as complete, and returns its progress. */
import { sysExportComplete } from '@holdfast/api/endpoints/sys-export';
import { systemRoute } from '../../kernel/core.ts';
import { requireExportControl, requireRootTokenId } from './access.ts';

export const exportCompleteRoute = systemRoute(sysExportComplete, {
  async update(context) {
    const operator = requireRootTokenId(context);
    const steps = requireExportControl(context).byNonce(context.fields.nonce);
    await steps.complete(operator);
    return { data: steps.attempt() };
  },
});
