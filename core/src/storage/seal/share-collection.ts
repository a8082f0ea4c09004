/**
 * Collects key shares that several holders submit one by one. Some may be wrong, even deliberately.
 *
 * Clients see Vault's behavior: every new share counts, and an error is reported when the threshold is reached with a wrong
 * share. Vault then restarts at 0 and discards the correct shares, so anyone who can reach the node can block the key holders
 * forever by submitting garbage. Here each share is recognized by its fingerprint when it arrives:
 *
 *   - a correct share is kept until the collection is complete, and garbage cannot displace it;
 *   - a wrong share only counts in the round, and is not kept: the next round begins with the correct ones;
 *   - a correct share may be submitted again in the next round, because its holder may not know that it was kept;
 *   - the collection is complete as soon as it has `threshold` correct shares, whatever else was submitted.
 *
 * A configuration without fingerprints (`adopted-shares.ts`) has only Vault's behavior, until its first rekey.
 *
 * Memory is bounded: at most all correct shares, and the fingerprints of one round.
 */
import { type Bytes, toBase64, toHex, wipe } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Clock } from '../../base/env.ts';
import { COLLECTED_SHARES_MS_MAX } from '../../base/limits.ts';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { fingerprint, hasFingerprint, type SealConfig } from './seal-config.ts';
import { unsealKeyOf } from './sealed-root-key.ts';
import { UncheckedShares } from './unchecked-shares.ts';

/**
 * The refusal of a wrong share, for a holder who asked for an immediate check. A share has 256 bits, so the response does not
 * help to guess one.
 */
export function wrongShare(areRecoveryKeys: boolean): Refusal {
  const kind = areRecoveryKeys ? 'recovery' : 'unseal';
  return badRequest(`this key is not one of the current ${kind} keys of this cluster; it was not counted`);
}

/** The message for the holders after a failed round. */
export function failedRoundText({ keyFingerprint }: SealConfig): string {
  const next = keyFingerprint === undefined ? 'the valid ones are kept' : 'submit all of them again';
  return `at least one of the keys is wrong; ${next}`;
}

export type OfferResult =
  /** Already submitted in this round; nothing changed. */
  | { readonly kind: 'duplicate' }
  | { readonly kind: 'collected' }
  /** The threshold was reached, but with too few correct shares. The round is over, and the correct shares are kept. */
  | { readonly kind: 'failed' }
  /** Copies of `threshold` correct shares. The collection no longer holds them; wipe them after use. */
  | { readonly kind: 'complete'; readonly shares: readonly Bytes[] };

export interface ShareCollection {
  /** Shares that count now: those of this round, and the correct ones of earlier rounds. */
  progress(): number;
  /** Rounds that have failed since the collection began. */
  failedRounds(): number;
  /** Whether this share is one of the configuration's. Without fingerprints, any share may be. */
  recognises(share: Bytes, config: SealConfig): boolean;
  /** Submits one share. `config` is the currently stored one; a new set of shares invalidates earlier submissions. */
  offer(share: Bytes, config: SealConfig): OfferResult;
  /** Forgets everything and wipes it. */
  clear(): void;
}

export function createShareCollection(crypto: Crypto, clock: Clock): ShareCollection {
  /** The shares submitted in this round. */
  const round = new Set<string>();
  const counted = new Set<string>();
  const kept = new Map<string, Bytes>();
  const unchecked = new UncheckedShares(clock);
  let configNonce: string | undefined;
  let lastKept = 0;
  let failedRounds = 0;

  function clear(): void {
    for (const share of kept.values()) wipe(share);
    kept.clear();
    round.clear();
    counted.clear();
    unchecked.clear();
    failedRounds = 0;
  }

  function offerUnchecked(share: Bytes, { threshold, keyFingerprint }: SealConfig): OfferResult {
    const offer = unchecked.offer(share, threshold);
    if (offer.kind !== 'complete') return offer;
    const key = unsealKeyOf(offer.shares);
    const isRight = key !== undefined && toBase64(fingerprint(crypto, key)) === keyFingerprint;
    if (key !== undefined) wipe(key);
    failedRounds = isRight ? 0 : failedRounds + 1;
    if (isRight) return offer;
    offer.shares.forEach(wipe);
    return { kind: 'failed' };
  }

  return {
    progress: () => counted.size + unchecked.progress(),
    failedRounds: () => failedRounds,
    recognises: (share, config) =>
      config.keyFingerprint !== undefined || hasFingerprint(config, fingerprint(crypto, share)),
    clear,
    offer(share, config) {
      const stale = clock.monotonic() - lastKept > COLLECTED_SHARES_MS_MAX;
      if (config.nonce !== configNonce || (kept.size > 0 && stale)) clear();
      configNonce = config.nonce;
      if (config.keyFingerprint !== undefined) return offerUnchecked(share, config);

      const shareFingerprint = fingerprint(crypto, share);
      const name = toHex(shareFingerprint);
      if (round.has(name)) return { kind: 'duplicate' };
      round.add(name);
      counted.add(name);
      if (hasFingerprint(config, shareFingerprint)) {
        lastKept = clock.monotonic();
        if (!kept.has(name)) kept.set(name, share.slice());
      }
      if (kept.size >= config.threshold) {
        const shares = [...kept.values()].slice(0, config.threshold).map((one) => one.slice());
        clear();
        return { kind: 'complete', shares };
      }
      if (counted.size < config.threshold) return { kind: 'collected' };
      round.clear();
      failedRounds += 1;
      for (const one of counted) if (!kept.has(one)) counted.delete(one);
      return { kind: 'failed' };
    },
  };
}
