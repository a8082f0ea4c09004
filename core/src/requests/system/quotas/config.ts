/** sys/quotas/config. */

import { sysQuotasConfig } from '@holdfast/api/endpoints/sys-quotas';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { CONFIG_FIELDS, quotaConfig, setQuotaConfig } from '../../../model/mounts/quotas.ts';
import { systemRoute } from '../../kernel/core.ts';

export const quotasConfigRoute = systemRoute(sysQuotasConfig, {
  read: async ({ tx }) => ({ data: shownFields(CONFIG_FIELDS, await quotaConfig(tx)) }),
  update: async (call) => {
    setQuotaConfig(call.tx, withGiven(CONFIG_FIELDS, undefined, call));
    return NO_CONTENT;
  },
});
