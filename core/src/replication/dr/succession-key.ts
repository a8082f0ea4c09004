/**
 * Lets a secondary tell the successor of an automatic failover from a revoked cluster, which has the root key and a certificate
 * too. The primary replicates a public X25519 key, the succession key. Only the primary and the secondary that is designated for
 * the failover have its private half. A package key is the X25519 key with which a secondary enrolled.
 */
import { equalConstantTime, text, toBase64, toHex, utf8, wipe } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { openBox, sealTo } from '../../base/sealed-box.ts';
import { loadBytes, loadPair, type StoredKeyPair, storeKeyPair } from '../link/enroll/credentials.ts';
import { RETIRED_MAX } from '../link/primary-link.ts';

export type SuccessionKey = {
  readonly publicKey: string;
  /** Cluster ID of the designated secondary. */
  readonly holder: string;
  /**
   * The private halves, encrypted to each package key of the holder. They include the earlier key pairs, which a secondary that
   * was offline still expects.
   */
  readonly sealed: Readonly<Record<string, string>>;
};

/**
 * The most key pairs that are kept: one for each failover that a secondary may miss, and as many again for changes of the
 * designated secondary.
 */
const KEYS_MAX = 2 * RETIRED_MAX;
const LABEL = utf8('holdfast replication successor proof v1');
const PROOF_BYTES = 32;

/**
 * Returns the succession key for `holder`: `before` if it is current, or a new one for another holder. `pairs` are the primary's,
 * newest first.
 */
export function successionKeyFor(
  crypto: Crypto,
  holder: string,
  packageKeys: readonly string[],
  before: SuccessionKey | undefined,
  pairs: readonly StoredKeyPair[],
): { readonly key: SuccessionKey; readonly pairs: readonly StoredKeyPair[] } {
  if (before?.holder !== holder || before.publicKey !== pairs[0]?.publicKey) {
    const pair = storeKeyPair(crypto.x25519Generate());
    const key = { publicKey: pair.publicKey, holder, sealed: {} };
    return successionKeyFor(crypto, holder, packageKeys, key, [pair, ...pairs].slice(0, KEYS_MAX));
  }
  const seal = (to: string) =>
    toBase64(sealTo(crypto, loadBytes(to), 'succession', utf8(JSON.stringify(pairs))));
  const sealed = Object.fromEntries(packageKeys.map((to) => [to, before.sealed[to] ?? seal(to)]));
  return { key: { ...before, sealed }, pairs };
}

/** Decrypts the succession key pairs. The result is empty on any cluster but the holder. */
export function openSuccessionKey(
  crypto: Crypto,
  key: SuccessionKey | undefined,
  packageKey: StoredKeyPair,
): readonly StoredKeyPair[] {
  const box = key?.sealed[packageKey.publicKey];
  const opened = box && openBox(crypto, loadPair(packageKey), 'succession', loadBytes(box));
  return opened ? JSON.parse(text(opened)) : [];
}

/**
 * Computes the proof of succession. One key is a succession key and the other a secondary's package key, so only their two owners
 * can compute it.
 */
export function successorProof(
  crypto: Crypto,
  own: StoredKeyPair,
  other: string,
  activation: string,
): string {
  const shared = crypto.x25519Shared(loadBytes(own.privateKey), loadBytes(other));
  const proof = crypto.hkdf(shared, crypto.sha256(utf8(activation)), LABEL, PROOF_BYTES);
  wipe(shared);
  return toHex(proof);
}

/** Whether one of `successorProofs` was computed with the private half of `key`. */
export function provesSuccessor(
  crypto: Crypto,
  packageKey: StoredKeyPair,
  key: SuccessionKey | undefined,
  {
    activation,
    successorProofs,
  }: { readonly activation: string; readonly successorProofs: readonly string[] },
): boolean {
  if (key === undefined) return false;
  const expected = utf8(successorProof(crypto, packageKey, key.publicKey, activation));
  return successorProofs.some((proof) => equalConstantTime(utf8(proof), expected));
}
