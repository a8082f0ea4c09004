/** sys/replication/dr/replace-original: ends the state of a copy. */
import { sysReplicationDrReplaceOriginal } from '@holdfast/api/endpoints/sys-replication-safety';
import { createScope } from '../../../../base/scope.ts';
import { retryRevocations } from '../../../../model/leases/retry.ts';
import { systemRoute } from '../../../kernel/core.ts';

export const replicationDrReplaceOriginalRoute = systemRoute(sysReplicationDrReplaceOriginal, {
  async update({ core }) {
    const wasCopy = await core.replication.replaceOriginal();
    // The revocations that the copy has refused need not wait for their next attempt.
    if (wasCopy) await retryRevocations(core.store, core.env, createScope().signal);
    return { data: { was_copy: wasCopy } };
  },
});
