/** sys/quotas/config. */

import { sysQuotasConfig } from '@holdfast/api/endpoints/sys-quotas';
import { rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { quotaConfig, setQuotaConfig } from '../../../model/mounts/quotas.ts';
import { systemRoute } from '../../kernel/core.ts';

const field = rowsOf(sysQuotasConfig.fields);

export const CONFIG_FIELDS = {
  exemptPaths: field('rate_limit_exempt_paths', { vault: SAME, parse: prefixesOf }),
  absoluteExemptPaths: field('absolute_rate_limit_exempt_paths', {
    vault: SAME,
    optional: true,
    parse: (paths) => (prefixesOf(paths).length > 0 ? prefixesOf(paths) : undefined),
  }),
  isAudited: field('enable_rate_limit_audit_logging', { vault: SAME }),
  hasHeaders: field('enable_rate_limit_response_headers', { vault: SAME }),
};

export const quotasConfigRoute = systemRoute(sysQuotasConfig, {
  read: async ({ tx }) => ({ data: shownFields(CONFIG_FIELDS, await quotaConfig(tx)) }),
  update: async (call) => {
    setQuotaConfig(call.tx, withGiven(CONFIG_FIELDS, undefined, call));
    return NO_CONTENT;
  },
});

function prefixesOf(paths: readonly string[]): readonly string[] {
  return paths.map((path) => path.trim().replace(/^\/|\*$/g, '')).filter((path) => path !== '');
}
