/** sys/export/start: starts a prepared export to Vault or OpenBao, and returns its progress. */
import { sysExportStart } from '@holdfast/api/endpoints/sys-export';
import { systemRoute } from '../../kernel/core.ts';
import { requireExportControl, requireRootTokenId } from './access.ts';

export const exportStartRoute = systemRoute(sysExportStart, {
  async update(context) {
    const operator = requireRootTokenId(context);
    const steps = requireExportControl(context).byNonce(context.fields.nonce);
    await steps.start(operator);
    return { data: steps.attempt() };
  },
});
