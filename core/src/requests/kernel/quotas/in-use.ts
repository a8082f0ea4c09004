/**
 * Lets a cluster skip the lookup of lease count quotas, and of the rate limits of namespaces, until it may have some. The storage
 * features tell: writing such a quota enables one.
 */

import type { QuotaType } from '../../../model/mounts/quotas.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../../storage/ledger/features.ts';

/**
 * The storage features that a quota of each type can enable. A local quota of either type enables `local-quotas`. Any other lease
 * count quota enables `lease-count-quotas`. Any other rate limit enables `rate-limit-scopes`, but only if it is in a namespace,
 * or has a role or `group_by`.
 */
export const QUOTA_FEATURES: Readonly<Record<QuotaType, readonly Feature[]>> = {
  'lease-count': ['lease-count-quotas', 'local-quotas'],
  'rate-limit': ['rate-limit-scopes', 'local-quotas'],
};

/** Whether one of the storage features of this quota type is in use, so that such quotas must be looked up. */
export async function mayHaveQuotas(tx: ReadTx, type: QuotaType): Promise<boolean> {
  for (const feature of QUOTA_FEATURES[type])
    if ((await tx.get(featureKey(feature))) !== undefined) return true;
  return false;
}
