/** sys/quotas/config. */
import { sysQuotasConfig } from '@holdfast/api/endpoints/sys-quotas';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { quotaConfig, setQuotaConfig } from '../../../model/mounts/quotas.ts';
import { systemRoute } from '../../kernel/core.ts';

export const quotasConfigRoute = systemRoute(sysQuotasConfig, {
  read: async ({ tx }) => {
    const { exemptPaths, absoluteExemptPaths, isAudited, hasHeaders } = await quotaConfig(tx);
    return {
      data: {
        ...(absoluteExemptPaths && { absolute_rate_limit_exempt_paths: absoluteExemptPaths }),
        enable_rate_limit_audit_logging: isAudited,
        enable_rate_limit_response_headers: hasHeaders,
        rate_limit_exempt_paths: exemptPaths,
      },
    };
  },
  update: async ({ tx, fields }) => {
    const absoluteExemptPaths = prefixesOf(fields.absolute_rate_limit_exempt_paths);
    setQuotaConfig(tx, {
      exemptPaths: prefixesOf(fields.rate_limit_exempt_paths),
      ...(absoluteExemptPaths.length > 0 && { absoluteExemptPaths }),
      isAudited: fields.enable_rate_limit_audit_logging,
      hasHeaders: fields.enable_rate_limit_response_headers,
    });
    return NO_CONTENT;
  },
});

function prefixesOf(paths: readonly string[] = []): readonly string[] {
  return paths.map((path) => path.trim().replace(/^\/|\*$/g, '')).filter((path) => path !== '');
}
