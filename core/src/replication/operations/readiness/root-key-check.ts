/** A readiness check, for DR and performance replication, of whether a cluster still uses a root key that a rotation retired. */

import type { Check } from '@holdfast/api/failover';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { hasRetiredRootKey } from '../../skeleton/root-key/lost-rotation.ts';
import { finding } from '../findings/table.ts';

/**
 * Checks for a retired root key. `awaited` is the ID of a root key that the seal cannot wrap. It only warns, because the cluster
 * can take over with the keys that it has.
 */
export async function rootKeyChecks(
  barrier: BarrierControl,
  awaited: string | undefined,
): Promise<readonly Check<'keys'>[]> {
  if (awaited !== undefined) return [finding('rotation-awaits-seal', { keyId: awaited })];
  return (await hasRetiredRootKey(barrier)) ? [finding('rotation-lost')] : [];
}
