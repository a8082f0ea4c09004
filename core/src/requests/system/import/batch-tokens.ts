/**
 * sys/import/batch-tokens: shows, sets or ends the period in which this cluster accepts the batch tokens that Vault or OpenBao
 * issued.
 */
import { sysImportBatchTokens } from '@holdfast/api/endpoints/sys-import';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { batchKeys, deleteBatchKeys, keepBatchKeys } from '../../../model/tokens/imported/batch-keys.ts';
import { systemRoute } from '../../kernel/core.ts';

export const batchTokensRoute = systemRoute(sysImportBatchTokens, {
  async read({ tx, env }) {
    const stored = await batchKeys(tx, env);
    return {
      data: {
        accepted: stored !== undefined,
        expire_time: stored?.window ? rfc3339(stored.window.until) : null,
      },
    };
  },
  async update({ tx, env, fields: { ttl } }) {
    checkDuration('ttl', ttl);
    if (ttl === 0)
      throw badRequest('ttl must be greater than zero; delete this path to refuse the tokens now');
    const stored = await batchKeys(tx, env);
    if (stored === undefined)
      throw badRequest('this cluster has no keys for batch tokens of Vault or OpenBao');
    keepBatchKeys(tx, env, stored, ttl);
    return NO_CONTENT;
  },
  async delete({ tx, env }) {
    await deleteBatchKeys(tx, env);
    return NO_CONTENT;
  },
});
