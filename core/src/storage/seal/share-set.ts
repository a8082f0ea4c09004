/** Makes a new unseal key with its shares, as init and rekey do. */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, toHex, utf8, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { badRequest } from '../../base/refusal.ts';
import { checkShareNumbers, sealConfig } from './seal-config.ts';
import { type ShareEntries, shareEntries } from './sealed-shares.ts';
import { split } from './shamir/split.ts';

export type ShareOptions = {
  readonly shares: number;
  readonly threshold: number;
  /** OpenPGP public keys, one per share, or none. */
  readonly pgpKeys: readonly string[];
};

export type ShareSet = ShareEntries & {
  /** For their holders: raw, or OpenPGP messages whose text is the share in hex, as Vault sends them. */
  readonly shares: readonly Bytes[];
};

const UNSEAL_KEY_BYTES = 32;

/** A set of shares for `rootKey`, or without one a set of strict recovery keys. Refusal 400 with Vault's texts behind `prefix` for options that cannot be. */
export async function makeShareSet(
  env: Env,
  rootKey: Bytes | undefined,
  options: ShareOptions,
  prefix: string,
): Promise<ShareSet> {
  checkShareNumbers(options, prefix);
  const unsealKey = env.entropy.bytes(UNSEAL_KEY_BYTES);
  const shares =
    options.threshold === 1
      ? [unsealKey.slice()]
      : split(env.entropy, unsealKey, options.shares, options.threshold);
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
