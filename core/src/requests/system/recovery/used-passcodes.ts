/**
 * Collects the MFA passcodes that were used after a snapshot, so that they cannot be replayed after a recovery. An MFA secret
 * keeps its ID in every recovery of its namespace.
 */

import { UNUSED, USES, type Use } from '../../../backends/engines/identity/mfa/passcode.ts';
import { currentPeriod } from '../../../backends/engines/totp/periods.ts';
import type { Env } from '../../../base/env.ts';
import type { MfaSecret } from '../../../model/identity/mfa/secrets.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { logicalKey } from '../../../storage/barrier/namespace-view.ts';
import type { WriteConsumer } from './stranded-writes.ts';

export class UsedPasscodes {
  readonly #env: Env;
  /** The passcode uses by logical key, until they expire. */
  readonly #uses = new Map<string, Use>();

  constructor(env: Env) {
    this.#env = env;
  }

  /** Returns a function that records writes to the storage key, or undefined if the key does not hold passcode uses. */
  takerOf(stored: string): WriteConsumer | undefined {
    const key = logicalKey(stored)?.key;
    if (!key?.startsWith(USES)) return undefined;
    return (value) => {
      const use = value && parseJsonEntry<Use>(value);
      if (use && use.expireTime > this.#env.clock.now())
        this.#uses.set(key, merged(this.#uses.get(key), use));
    };
  }

  /**
   * Returns the used passcodes of a secret. `past` is its state in the snapshot. Unless `isComplete`, every passcode that is
   * valid now counts as used.
   */
  of(secret: MfaSecret, past: Use | undefined, isComplete: boolean): Use | undefined {
    const later = this.#uses.get(USES + secret.id);
    const known = later ? merged(past, later) : past;
    if (isComplete) return known;
    const { skew, periodSeconds } = secret;
    const last = currentPeriod(this.#env, secret) + skew;
    const spent = Array.from({ length: 2 * skew + 1 }, (_, back) => last - back);
    return merged(known, {
      ...(known ?? UNUSED),
      spent,
      spentUntil: (last + skew + 1) * periodSeconds * 1000,
    });
  }
}

function merged(earlier: Use | undefined, later: Use): Use {
  const { spent, spentUntil } = earlier ?? UNUSED;
  return {
    ...later,
    spent: [...new Set([...spent, ...later.spent])].sort((a, b) => a - b),
    spentUntil: Math.max(spentUntil, later.spentUntil),
  };
}
