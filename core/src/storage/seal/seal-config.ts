/** The seal configuration, stored unencrypted beside the sealed root key: how many shares there are and how to recognise them. */

import { type Bytes, equalConstantTime, fromBase64, text, toBase64, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { badRequest } from '../../base/refusal.ts';
import { SEAL_CONFIG_KEY } from '../barrier/barrier.ts';
import type { LedgerTransaction } from '../ledger/ledger.ts';
import { SHARES_MAX } from './shamir/split.ts';

export type SealConfig = {
  readonly type: 'shamir';
  readonly shares: number;
  readonly threshold: number;
  /** UUID, new with each set of shares. */
  readonly nonce: string;
  /** Fingerprint of every share, base64. */
  readonly fingerprints: readonly string[];
  /**
   * Replaces `fingerprints` for shares taken over from Vault or OpenBao, which this cluster has never seen: the fingerprint of
   * the key that they combine to.
   */
  readonly keyFingerprint?: string;
  /** The shares are strict recovery keys, which cannot decrypt the root key. A verifier is stored in place of the sealed root key. */
  readonly strict?: true;
  /** A self-initialization has discarded the shares, so the first rekey needs none. */
  readonly unissued?: true;
  /** The shares' public key under the root key (`sealed-shares.ts`). Absent if they are strict, or an earlier release made them. */
  readonly sealingKey?: string;
  /** Nonces of the sets before this one, newest first. Absent in the first set, and after a rekey by release 0.1.0. */
  readonly replaces?: readonly string[];
  /** When it replaced them, ms since 1970. */
  readonly time?: number;
};

/** A cluster that has missed more rekeys than this is asked to confirm the present shares when it returns. */
const REPLACED_MAX = 32;

const FINGERPRINT_BYTES = 16;
const FINGERPRINT_LABEL = utf8('holdfast unseal share');

/** Reads the stored configuration without the barrier; undefined before init. */
export async function readSealConfig(ledger: EntryReader): Promise<SealConfig | undefined> {
  const stored = await ledger.begin().get(SEAL_CONFIG_KEY);
  return stored === undefined ? undefined : (JSON.parse(text(stored)) as SealConfig);
}

/** A ledger, or the rows of one that is not open. */
export type EntryReader = { begin(): Pick<LedgerTransaction, 'get'> };

/** The configuration of a new set of shares (raw, as their holders will submit them). */
export function sealConfig(
  crypto: Crypto,
  options: { shares: readonly Bytes[]; threshold: number; nonce: string; strict?: boolean },
): SealConfig {
  return {
    type: 'shamir',
    shares: options.shares.length,
    threshold: options.threshold,
    nonce: options.nonce,
    fingerprints: options.shares.map((share) => toBase64(fingerprint(crypto, share))),
    ...(options.strict && { strict: true }),
  };
}

/** Returns `config` as the successor of `before`. Clusters that reconnect use this to tell whose shares are newer. */
export function replacing(config: SealConfig, before: SealConfig | undefined, time: number): SealConfig {
  const replaces = before === undefined ? [] : [before.nonce, ...(before.replaces ?? [])];
  return { ...config, replaces: replaces.slice(0, REPLACED_MAX), time };
}

/**
 * Returns the fingerprint of a share. It identifies one share without the others, so that a ceremony can tell a wrong one from
 * the correct ones.
 *
 * It tells nothing useful about the share: 32 bytes of a share are uniform, even to someone who holds threshold - 1 others, so
 * finding it from an HMAC under it means trying 2^256 keys. Whoever can read the store could test a guess anyway, against the
 * sealed root key.
 */
export function fingerprint(crypto: Crypto, share: Bytes): Bytes {
  return crypto.macKey(share).mac(FINGERPRINT_LABEL).slice(0, FINGERPRINT_BYTES);
}

/** Whether a share with this fingerprint belongs to the configuration. It always compares all fingerprints, whichever matches. */
export function hasFingerprint(config: SealConfig, shareFingerprint: Bytes): boolean {
  let known = false;
  for (const encoded of config.fingerprints) {
    known = equalConstantTime(fromBase64(encoded) ?? new Uint8Array(), shareFingerprint) || known;
  }
  return known;
}

/** Validates the requested numbers of shares as Vault does. Throws Refusal 400 with `prefix` before Vault's message. */
export function checkShareNumbers(
  options: { shares: number; threshold: number; pgpKeys: readonly string[] },
  prefix: string,
): void {
  const { shares, threshold, pgpKeys } = options;
  const problem =
    (shares < 1 && 'shares must be at least one') ||
    (threshold < 1 && 'threshold must be at least one') ||
    (shares > 1 && threshold < 2 && 'threshold must be greater than one for multiple shares') ||
    (shares > SHARES_MAX && 'shares must be less than 256') ||
    (threshold > SHARES_MAX && 'threshold must be less than 256') ||
    (threshold > shares && 'threshold cannot be larger than shares') ||
    (pgpKeys.length > 0 &&
      pgpKeys.length !== shares &&
      'count mismatch between number of provided PGP keys and number of shares');
  if (problem !== false) throw badRequest(`${prefix}${problem}`);
}
