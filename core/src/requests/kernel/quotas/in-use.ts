/** A cluster that has never had a lease count quota, or a rate limit in a namespace, skips the lookup of such quotas. */

import type { QuotaType } from '../../../model/mounts/quotas.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../../storage/ledger/features.ts';

/** The storage features that the first quota of each type enables. */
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
