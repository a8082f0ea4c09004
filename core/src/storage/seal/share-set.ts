/** Generates a new unseal key with its shares, for init and rekey. */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, equalConstantTime, toHex, utf8, wipe } from '../../base/bytes.ts';
import type { Entropy, Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { checkShareNumbers, sealConfig } from './seal-config.ts';
import { type ShareEntries, shareEntries } from './sealed-shares.ts';
import { combine, SHARE_OVERHEAD_BYTES, split } from './shamir/split.ts';

export type ShareOptions = {
  readonly shares: number;
  readonly threshold: number;
  /** OpenPGP public keys, one per share, or none. */
  readonly pgpKeys: readonly string[];
  /**
   * The shares, if the caller has generated them. That tells it nothing new: whoever initializes a cluster chooses who can read
   * its shares. The root key is always the server's own.
   */
  readonly preparedShares?: readonly Bytes[] | undefined;
};

export type ShareSet = ShareEntries & {
  /** The shares for their holders: raw, or OpenPGP messages whose text is the share in hex, as Vault sends them. */
  readonly shares: readonly Bytes[];
};

export type ShareNumbers = Pick<ShareOptions, 'shares' | 'threshold'>;

type SplitKey = { readonly unsealKey: Bytes; readonly shares: readonly Bytes[] };

const UNSEAL_KEY_BYTES = 32;

/**
 * Generates a set of shares for `rootKey`, or without one a set of strict recovery keys, which cannot decrypt the root key. For
 * invalid options it throws Refusal 400, with `prefix` before Vault's message.
 */
export async function generateShareSet(
  env: Env,
  rootKey: Bytes | undefined,
  options: ShareOptions,
  prefix: string,
): Promise<ShareSet> {
  checkShareNumbers(options, prefix);
  const { unsealKey, shares } = options.preparedShares
    ? await checkPrepared(env, options.preparedShares, options, prefix)
    : newUnsealKey(env.entropy, options);
  const config = sealConfig(env.crypto, {
    shares,
    threshold: options.threshold,
    nonce: uuid(env.entropy),
    strict: rootKey === undefined,
  });
  const entries = shareEntries(env, config, unsealKey, rootKey);
  wipe(unsealKey);
  if (options.pgpKeys.length === 0) return { ...entries, shares };
  try {
    const encrypted = await Promise.all(
      options.pgpKeys.map((key, i) => env.crypto.pgpEncrypt(key, utf8(toHex(shares[i] ?? new Uint8Array())))),
    );
    return { ...entries, shares: encrypted };
  } catch (error) {
    throw badRequest(`${prefix}error parsing given PGP key: ${messageOf(error)}`);
  } finally {
    shares.forEach(wipe);
  }
}

export function newUnsealKey(entropy: Entropy, { shares, threshold }: ShareNumbers): SplitKey {
  const unsealKey = entropy.bytes(UNSEAL_KEY_BYTES);
  return {
    unsealKey,
    shares: threshold === 1 ? [unsealKey.slice()] : split(entropy, unsealKey, shares, threshold),
  };
}

/**
 * Validates shares that the caller generated: every quorum must combine to the same key, and fewer shares must not. The key and
 * `threshold - 1` shares determine the polynomials, so each further share is valid exactly if it yields that key together with
 * those shares.
 */
async function checkPrepared(
  env: Env,
  shares: readonly Bytes[],
  numbers: ShareNumbers,
  prefix: string,
): Promise<SplitKey> {
  const { threshold } = numbers;
  const refusal = badRequest(
    `${prefix}prepared_shares must be ${numbers.shares} shares of one ${UNSEAL_KEY_BYTES}-byte key, with a threshold of ${threshold}`,
  );
  const length = UNSEAL_KEY_BYTES + (threshold === 1 ? 0 : SHARE_OVERHEAD_BYTES);
  if (shares.length !== numbers.shares || shares.some((share) => share.length !== length)) throw refusal;
  if (new Set(shares.map((share) => share.at(-1))).size !== shares.length) throw refusal;
  const keyOf = (some: readonly Bytes[]) =>
    some.length === 1 ? some[0]?.slice(0, UNSEAL_KEY_BYTES) : combine(some);
  const unsealKey = keyOf(shares.slice(0, threshold));
  if (unsealKey === undefined) throw refusal;
  const giveKey = (some: readonly Bytes[]) => {
    const key = keyOf(some) ?? new Uint8Array();
    const isSame = equalConstantTime(key, unsealKey);
    wipe(key);
    return isSame;
  };
  const tooFew = shares.slice(0, threshold - 1);
  if (giveKey(tooFew)) throw refusal;
  const pace = paceOf(env);
  for (const share of shares.slice(threshold)) {
    if (!giveKey([...tooFew, share])) throw refusal;
    await pace();
  }
  return { unsealKey, shares };
}
