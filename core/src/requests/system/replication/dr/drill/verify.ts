/** Checks the signature of the record of a drill. */
import { sysDrillVerify } from '@holdfast/api/endpoints/sys-drill';
import { isSigned } from '../../../../../backup/drill/records.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillVerifyRoute = systemRoute(sysDrillVerify, {
  update: async ({ core, fields }) => ({
    data: { valid: await isSigned(core, fields.record, fields.signature) },
  }),
});
