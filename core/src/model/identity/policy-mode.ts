/** The group policy application mode. Storing `any` needs the feature `group-policy-any`, for a group's policy may deny. */
import type { ReadTx } from '../../storage/barrier/store.ts';

/** Present in the mode `any`. */
export const ANY_MODE_KEY = 'shared/core/group-policy-any';

/** Whether the policies of a group apply to its members from all namespaces, and not only to those from its ancestors. */
export async function isAnyMode(tx: ReadTx): Promise<boolean> {
  return (await tx.get(ANY_MODE_KEY)) !== undefined;
}
