/**
 * Builds the seal entries for a restored Vault or OpenBao snapshot, so that the original cluster's key shares keep working. The
 * seal entries are the seal configuration and the encrypted root key. `shares` has either a submitted quorum, or the recovery
 * `key` from the snapshot. In strict mode, recovery keys authorize operations but cannot decrypt the root key.
 */
import type { Bytes } from '../../base/bytes.ts';
import { hasAutoSeal, isStrict } from '../../replication/skeleton/own-seal.ts';
import type { Core } from '../../requests/kernel/core.ts';
import { SEAL_CONFIG_KEY, SEALED_ROOT_KEY } from '../../storage/barrier/barrier.ts';
import { jsonEntry } from '../../storage/barrier/json-entry.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import { type AdoptedShares, adoptShares } from '../../storage/seal/adopted-shares.ts';
import type { SealSettings } from '../../storage/seal/key-wrapper.ts';

/** `entries` are for one transaction, and `nonce` names the set of shares. */
export function sealEntriesFor(
  core: Pick<Core, 'env' | 'seal'>,
  seals: SealSettings | undefined,
  shares: AdoptedShares,
  rootKey: Bytes,
): { readonly nonce: string; readonly entries: readonly Entry[] } {
  // Vault's recovery keys cannot decrypt, and a move must not give their holders that power.
  const strict = hasAutoSeal(core.seal) && ('key' in shares || isStrict(core.seal) || seals?.strictRecovery);
  const { config, sealedRootKey } = adoptShares(core.env, shares, strict ? undefined : rootKey);
  const entries = [
    { key: SEAL_CONFIG_KEY, value: jsonEntry(config) },
    { key: SEALED_ROOT_KEY, value: sealedRootKey },
  ];
  return { nonce: config.nonce, entries };
}
