/**
 * This cluster's seal, as replication sees it. Each cluster of a replication set has its own: the key shares are replicated, and
 * the wrapped root key is not.
 *
 * Invariants
 *   R37  Data that replaces this cluster's data contains its root key under this cluster's seal before the swap.
 *   -    A cluster with a Shamir seal never accepts data whose recovery keys are strict (unable to decrypt it): nothing could unseal it.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import { KEY_BYTES } from '../../storage/barrier/keyring.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { SealControl } from '../../storage/seal/control.ts';
import { REPLICATION_TEXT } from './texts.ts';

export type OwnSeal = Pick<
  SealControl,
  'health' | 'checkNow' | 'entriesFor' | 'followRootKey' | 'presentShares' | 'installShares' | 'unwrapFrom'
>;

/** Whether the recovery keys of this cluster cannot open its data. */
export function isStrict(seal: OwnSeal | undefined): boolean {
  const health = seal?.health();
  return health?.kind === 'auto' && health.strict;
}

/** Whether a key service is configured to unseal this cluster. */
export function hasAutoSeal(seal: OwnSeal | undefined): boolean {
  const health = seal?.health();
  return health?.kind === 'auto' && health.type !== 'shamir';
}

/**
 * Whether this cluster could still be unsealed if its recovery keys became strict. A configured seal stanza is not enough: the
 * seal must not be known to fail.
 */
export function mayBecomeStrict(seal: OwnSeal | undefined): boolean {
  const health = seal?.health();
  return health?.kind === 'auto' && hasAutoSeal(seal) && (health.strict || health.canUnseal !== false);
}

/** Returns the `own/` rows with which this cluster's seal opens data under `rootKey`. Refusal 503 when the key service fails. */
export async function sealRowsFor(
  seal: OwnSeal | undefined,
  rootKey: Bytes,
  signal: Signal,
): Promise<readonly Entry[]> {
  try {
    return (await seal?.entriesFor(rootKey, signal)) ?? [];
  } catch (error) {
    throw error instanceof Refusal ? new Refusal(503, REPLICATION_TEXT.sealFails(error.message)) : error;
  }
}

/** Tests the seal with a throwaway key, before a command spends or changes anything. Throws as `sealRowsFor`. */
export async function mustBeAbleToWrap(seal: OwnSeal | undefined, signal: Signal): Promise<void> {
  await sealRowsFor(seal, new Uint8Array(KEY_BYTES), signal);
}

export function canWrap(seal: OwnSeal | undefined, signal: Signal): Promise<boolean> {
  return mustBeAbleToWrap(seal, signal).then(
    () => true,
    () => false,
  );
}
