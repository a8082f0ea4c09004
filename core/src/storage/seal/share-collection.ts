/**
 * Collects shares that several people hand in one by one, among them wrong ones, some on purpose.
 *
 * What people see is Vault's rule: every new share counts, and when as many as the threshold came and something
 * is wrong, that is said. In Vault the count then starts again at 0 and the right shares are thrown away, so that anyone
 * who can reach the node can stop the key holders for ever by handing in garbage. Here each share is recognised by its
 * fingerprint when it comes:
 *
 *   - a right share is kept until the collection is complete, and garbage cannot push it out;
 *   - a wrong share only counts in the round, and is not kept: the next round begins with the right ones;
 *   - a right share may be given again in the next round, because its holder may not know that it was kept;
 *   - as soon as `threshold` right shares are there the collection is complete, whatever else came.
 *
 * A configuration without fingerprints (`adopted-shares.ts`) has Vault's rule alone, until its first rekey.
 *
 * Memory is bounded: at most all right shares, and the fingerprints of one round.
 */
import { type Bytes, toBase64, toHex, wipe } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Clock } from '../../base/env.ts';
import { COLLECTED_SHARES_MS_MAX } from '../../base/limits.ts';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { fingerprint, knows, type SealConfig } from './seal-config.ts';
import { unsealKeyOf } from './sealed-root-key.ts';
import { UncheckedShares } from './unchecked-shares.ts';

/** For a holder who asks to be told at once. A share has 256 bits, so the answer helps nobody guess one. */
export function wrongShare(areRecoveryKeys: boolean): Refusal {
  const kind = areRecoveryKeys ? 'recovery' : 'unseal';
  return badRequest(`this key is not one of the current ${kind} keys of this cluster; it was not counted`);
}

/** What the holders are told after a failed round. */
export function failedRoundText({ keyFingerprint }: SealConfig): string {
  const next = keyFingerprint === undefined ? 'the valid ones are kept' : 'submit all of them again';
  return `at least one of the keys is wrong; ${next}`;
}

export type Offer =
  /** Handed in before in this round; nothing changed. */
  | { readonly kind: 'duplicate' }
  | { readonly kind: 'collected' }
  /** Enough shares came, but not enough right ones: the round is over, right shares are kept. */
  | { readonly kind: 'failed' }
  /** Copies of `threshold` right shares. The collection forgot them; wipe them after use. */
  | { readonly kind: 'complete'; readonly shares: readonly Bytes[] };

export interface ShareCollection {
  /** Shares that count now: those of this round, and the right ones of earlier rounds. */
  progress(): number;
  /** Rounds that have failed since the collection began. */
  failedRounds(): number;
  /** Whether this share is one of the configuration's. Without fingerprints, any share may be. */
  recognises(share: Bytes, config: SealConfig): boolean;
  /** Takes one share. `config` is the stored one now; a new set of shares makes earlier ones worthless. */
  offer(share: Bytes, config: SealConfig): Offer;
  /** Forgets everything and wipes it. */
  clear(): void;
}

export function createShareCollection(crypto: Crypto, clock: Clock): ShareCollection {
  /** Given in this round. */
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

  function offerUnchecked(share: Bytes, { threshold, keyFingerprint }: SealConfig): Offer {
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
      config.keyFingerprint !== undefined || knows(config, fingerprint(crypto, share)),
    clear,
    offer(share, config) {
      const stale = clock.monotonic() - lastKept > COLLECTED_SHARES_MS_MAX;
      if (config.nonce !== configNonce || (kept.size > 0 && stale)) clear();
      configNonce = config.nonce;
      if (config.keyFingerprint !== undefined) return offerUnchecked(share, config);

      const mark = fingerprint(crypto, share);
      const name = toHex(mark);
      if (round.has(name)) return { kind: 'duplicate' };
      round.add(name);
      counted.add(name);
      if (knows(config, mark)) {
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
