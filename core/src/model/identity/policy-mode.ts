/**
 * The group policy application mode. By default a group's policies apply only to members from its own namespace and its
 * ancestors; in the mode `any`, to members from all namespaces.
 */
import type { ReadTx } from '../../storage/barrier/store.ts';

/** Present in the mode `any`. */
export const ANY_MODE_KEY = 'shared/core/group-policy-any';

/** Whether the policies of a group apply to its members from all namespaces, and not only to those from its ancestors. */
export async function isAnyMode(tx: ReadTx): Promise<boolean> {
  return (await tx.get(ANY_MODE_KEY)) !== undefined;
}
