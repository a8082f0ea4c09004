/**
 * Collects shares that cannot be recognised one by one: those that Vault or OpenBao generated. Vault's rule applies: each
 * distinct share counts, the caller checks them together at the threshold, and after a failure every holder submits again.
 */
import { type Bytes, equalConstantTime, wipe } from '../../base/bytes.ts';
import type { Clock } from '../../base/env.ts';
import { COLLECTED_SHARES_MS_MAX } from '../../base/limits.ts';

export type UncheckedOffer =
  | { readonly kind: 'duplicate' }
  | { readonly kind: 'collected' }
  /** The collection has forgotten them. Wipe them after use. */
  | { readonly kind: 'complete'; readonly shares: readonly Bytes[] };

export class UncheckedShares {
  readonly #clock: Clock;
  readonly #shares: Bytes[] = [];
  #lastAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  progress(): number {
    return this.#shares.length;
  }

  /** Copies the share. */
  offer(share: Bytes, threshold: number): UncheckedOffer {
    const now = this.#clock.monotonic();
    if (now - this.#lastAt > COLLECTED_SHARES_MS_MAX) this.clear();
    this.#lastAt = now;
    if (this.#shares.some((other) => equalConstantTime(other, share))) return { kind: 'duplicate' };
    this.#shares.push(share.slice());
    if (this.#shares.length < threshold) return { kind: 'collected' };
    return { kind: 'complete', shares: this.#shares.splice(0) };
  }

  clear(): void {
    this.#shares.splice(0).forEach(wipe);
  }
}
