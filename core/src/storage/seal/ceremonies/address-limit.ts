/**
 * Rate limits, by client address, on requests that disrupt a ceremony: wrong shares, and attempts that are repeatedly started and
 * cancelled. Correct shares are never limited, nor is a cancellation with the attempt's nonce. So an attacker cannot exhaust the
 * limit for the key holders, even from the same address.
 */
import type { Clock } from '../../../base/env.ts';
import {
  ATTEMPTS_MAX,
  ATTEMPTS_PER_ADDRESS_MAX,
  CEREMONY_ADDRESSES_MAX,
  CEREMONY_WINDOW_MS,
  WRONG_SHARES_MAX,
  WRONG_SHARES_PER_ADDRESS_MAX,
} from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';

/** Counts one request from `address`. Throws Refusal 429 if there were too many in this window. */
export type AddressLimit = (address: string) => void;

/** Limits the submission of wrong key shares. */
export function wrongShareLimit(clock: Clock): AddressLimit {
  const text = (seconds: number) => `too many wrong key shares; try again in ${seconds} seconds`;
  return addressLimit(clock, WRONG_SHARES_PER_ADDRESS_MAX, WRONG_SHARES_MAX, text);
}

/** Limits how often attempts are started. */
export function startLimit(clock: Clock): AddressLimit {
  const text = (seconds: number) => `too many attempts were started; try again in ${seconds} seconds`;
  return addressLimit(clock, ATTEMPTS_PER_ADDRESS_MAX, ATTEMPTS_MAX, text);
}

/** Limits cancellations that do not give the attempt's nonce. */
export function cancelLimit(clock: Clock): AddressLimit {
  const text = (seconds: number) =>
    `too many attempts were cancelled without their nonce; try again in ${seconds} seconds`;
  return addressLimit(clock, ATTEMPTS_PER_ADDRESS_MAX, ATTEMPTS_MAX, text);
}

function addressLimit(
  clock: Clock,
  perAddress: number,
  inAll: number,
  text: (seconds: number) => string,
): AddressLimit {
  let windowEnd = 0;
  let all = 0;
  const byAddress = new Map<string, number>();

  return (address) => {
    const now = clock.monotonic();
    if (now >= windowEnd) {
      windowEnd = now + CEREMONY_WINDOW_MS;
      all = 0;
      byAddress.clear();
    }
    const own = byAddress.get(address) ?? 0;
    if (own >= perAddress || all >= inAll) {
      throw new Refusal(429, text(Math.ceil((windowEnd - now) / 1000)));
    }
    all += 1;
    if (own > 0 || byAddress.size < CEREMONY_ADDRESSES_MAX) byAddress.set(address, own + 1);
  };
}
