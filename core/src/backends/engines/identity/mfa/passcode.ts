/**
 * Checks a TOTP passcode against a secret. Failed attempts and used passcodes are stored at `local/identity/mfa/use/<secret ID>`.
 * The transaction must be committed whatever the result: concurrent guesses then conflict, so each is counted. DR secondaries
 * have these entries too. As in Vault, each cluster of a performance replication set has its own.
 */

import type { Env } from '../../../../base/env.ts';
import { refuseSingleUseInCopy } from '../../../../base/single-use.ts';
import { isFarFuture } from '../../../../base/steady-clock.ts';
import { LOCAL_ROOT } from '../../../../model/identity/keys.ts';
import type { MfaMethod } from '../../../../model/identity/mfa/methods.ts';
import type { MfaSecret } from '../../../../model/identity/mfa/secrets.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { matchingPeriods } from '../../totp/periods.ts';

export const USES = `${LOCAL_ROOT}mfa/use/`;

export type MfaCall = { readonly tx: Tx; readonly env: Env };

/** The usage record of one secret. Times are ms since 1970. */
export type Use = {
  /** The periods whose passcodes have been used for a login. */
  readonly spent: readonly number[];
  /** When the last of those passcodes ceases to be valid. */
  readonly spentUntil: number;
  /** Consecutive wrong passcodes. They count until `failuresUntil`. */
  readonly failures: number;
  readonly failuresUntil: number;
  readonly expireTime: number;
};

export type Checked =
  /** Call `spend` when the login succeeds. */
  | { readonly kind: 'valid'; readonly spend: () => void }
  | { readonly kind: 'refused'; readonly reason: string };

export const UNUSED: Use = { spent: [], spentUntil: 0, failures: 0, failuresUntil: 0, expireTime: 0 };

/**
 * The number of used periods that are remembered. Only three passcodes are valid at a time, but older ones must stay used if the
 * clock goes back, as it may at a promotion.
 */
const SPENT_MAX = 16;
const KEPT_MS = 3_600_000;

export async function checkPasscode(
  { tx, env }: MfaCall,
  { attemptsMax }: MfaMethod,
  secret: MfaSecret,
  passcode: string,
): Promise<Checked> {
  refuseSingleUseInCopy(env, 'an MFA passcode', secret.creationTime);
  const now = env.clock.now();
  const periodMs = secret.periodSeconds * 1000;
  const use = (await getJson<Use>(tx, USES + secret.id)) ?? UNUSED;
  const failures =
    now < use.failuresUntil && !isFarFuture(use.failuresUntil - periodMs, now) ? use.failures : 0;
  if (failures >= attemptsMax) {
    // Vault's message, from which its web UI parses the time to wait.
    const counts = `${failures + 1} exceeded the allowed attempts ${attemptsMax}`;
    const reason = `maximum TOTP validation attempts ${counts}. Please try again in ${secret.periodSeconds}s seconds`;
    return { kind: 'refused', reason };
  }
  const matching = await matchingPeriods(env, secret, passcode);
  if (matching.length === 0 || matching.some((period) => use.spent.includes(period))) {
    putUse(tx, secret.id, { ...use, failures: failures + 1, failuresUntil: now + periodMs });
    return { kind: 'refused', reason: 'failed to validate TOTP passcode' };
  }
  const spent = [...use.spent, ...matching];
  const spentUntil = (Math.max(...spent) + secret.skew + 1) * periodMs;
  return { kind: 'valid', spend: () => putUse(tx, secret.id, { ...UNUSED, spent, spentUntil }) };
}

export function putUse(tx: Tx, secretId: string, use: Use): void {
  const expireTime = Math.max(use.spentUntil, use.failuresUntil) + KEPT_MS;
  putJson(tx, USES + secretId, { ...use, spent: use.spent.slice(-SPENT_MAX), expireTime });
}
