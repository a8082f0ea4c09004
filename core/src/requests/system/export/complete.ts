/** sys/export/complete: marks an export to Vault or OpenBao as complete, and returns its progress. */
import { sysExportComplete } from '@holdfast/api/endpoints/sys-export';
import { systemRoute } from '../../kernel/core.ts';
import { exportsOf, operatorOf } from './access.ts';

export const exportCompleteRoute = systemRoute(sysExportComplete, {
  async update(context) {
    const operator = operatorOf(context);
    const steps = exportsOf(context).byNonce(context.fields.nonce);
    await steps.complete(operator);
    return { data: steps.attempt() };
  },
});
