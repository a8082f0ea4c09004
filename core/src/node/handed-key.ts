/** How a node that is not active gets the new root key after a rotation. `cluster/election/key-handover.ts` has the cryptography. */
import { type Bytes, sameValue, wipe } from '../base/bytes.ts';
import { Fault } from '../base/refusal.ts';
import { type BarrierControl, HANDOVER_KEY } from '../storage/barrier/barrier.ts';
import type { HaMode } from './ha-mode.ts';

export type HandedKey =
  /** The key decrypts the stored keyring. Wipe it after use. */
  | { readonly kind: 'received'; readonly rootKey: Bytes }
  /** `advice` is for the operator of a Shamir seal. */
  | { readonly kind: 'missing'; readonly advice: string };

/** Enabling a cluster as a DR secondary replaces its data and its keys. */
const UNDER_OTHER_KEYS =
  'the data of this cluster is under the keys of another primary now; unseal this node with the unseal keys of that primary, or of the restored snapshot';
const MISSED_ROTATION =
  'the root key was replaced while this node was out of contact; unseal it with the current unseal keys';

/**
 * Returns the handed-over key for a node whose root key does not decrypt the stored keyring. Throws Fault if another rotation
 * happens in between.
 */
export async function handedKey(barrier: BarrierControl, ha: HaMode): Promise<HandedKey> {
  const read = () => barrier.ledger.begin().get(HANDOVER_KEY);
  const stored = await read();
  if (stored === undefined) return { kind: 'missing', advice: UNDER_OTHER_KEYS };
  const rootKey = ha.handedRootKey?.(stored);
  if (rootKey === undefined) return { kind: 'missing', advice: MISSED_ROTATION };
  try {
    if (await barrier.verifyRootKey(rootKey)) return { kind: 'received', rootKey: rootKey.slice() };
  } finally {
    wipe(rootKey);
  }
  if (!sameValue(stored, await read())) throw new Fault('the root key was replaced again');
  return { kind: 'missing', advice: UNDER_OTHER_KEYS };
}
