/**
 * The cryptography of a join (docs/formats/raft-join.md). The active node sends a challenge, the joining node answers with a
 * proof that it can open the current seal, and it receives a grant with which it starts its member. The root key alone is no
 * proof, because it survives a seal migration and some rekeys. The keys of an exchange also depend on a secret that only the
 * current seal yields.
 *
 * The answer is a MAC over everything that the candidate says about itself, so nobody on the way can change its address. The
 * grant is encrypted under a key that depends on both sides' nonces: only a holder of the proof can read it, and only one can
 * have written it for this exchange.
 */
import { type Bytes, concat, EMPTY, fromBase64, toBase64, utf8, wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { RaftCandidate } from '../../../model/ha/raft.ts';
import type { JoinAnswer } from '../../../model/ha/raft-lifecycle.ts';

/** A joining node announces this feature, without which an active node of 0.5.0 refuses it. */
export const COMMIT_LOG_FEATURE = 'raft-format-4';

type CryptoEnv = Pick<Env, 'crypto' | 'entropy'>;
type Exchange = Pick<JoinAnswer, 'challenge' | 'nonce'>;

/** `secret` is the key that the shares combine to, or the value that the active node has wrapped with its seals. */
export type SealProof = {
  readonly kind: 'shares' | 'key-service';
  readonly rootKey: Bytes;
  readonly secret: Bytes;
};

const ANSWER_LABEL = utf8('holdfast raft join 1 answer');
const GRANT_LABEL = utf8('holdfast raft join 1 grant');
const UNSEAL_KEY_LABEL = utf8('holdfast raft join 1 unseal key');
const KEY_BYTES = 32;
const NONCE_BYTES = 32;
const GCM_NONCE_BYTES = 12;
const GCM_TAG_BYTES = 16;

export function wipeProof({ rootKey, secret }: SealProof): void {
  wipe(rootKey);
  wipe(secret);
}

/** Builds the joining node's answer to a challenge. */
export function answerChallenge(
  env: CryptoEnv,
  proof: SealProof,
  challenge: string,
  candidate: RaftCandidate,
): JoinAnswer {
  const exchange = { challenge, nonce: toBase64(env.entropy.bytes(NONCE_BYTES)) };
  // The active node does not keep the unseal key, and can only try it on its seal entries.
  const key = deriveKey(env, [proof.rootKey], exchange, UNSEAL_KEY_LABEL);
  const unsealKey = proof.kind === 'shares' ? encrypt(env, key, proof.secret) : '';
  wipe(key);
  const unsigned = { ...exchange, candidate, unsealKey };
  return { ...unsigned, mac: toBase64(answerMac(env, proof, unsigned)) };
}

/** Decrypts the unseal key in an answer. Undefined unless the sender has the root key. Wipe it after use. */
export function unsealKeyOf(env: CryptoEnv, rootKey: Bytes, answer: JoinAnswer): Bytes | undefined {
  const key = deriveKey(env, [rootKey], answer, UNSEAL_KEY_LABEL);
  const unsealKey = decrypt(env, key, answer.unsealKey);
  wipe(key);
  return unsealKey;
}

/** Computes the MAC of an answer, which both sides can do only with the same proof. */
export function answerMac(
  env: CryptoEnv,
  { rootKey, secret }: SealProof,
  answer: Omit<JoinAnswer, 'mac'>,
): Bytes {
  const { id, address, nonVoter, version, upgradeVersion, zone, etcdVersion } = answer.candidate;
  const key = deriveKey(env, [rootKey, secret], answer, ANSWER_LABEL);
  const message = JSON.stringify([id, address, nonVoter, version, upgradeVersion, zone, etcdVersion]);
  const mac = env.crypto.macKey(key).mac(utf8(message));
  wipe(key);
  return mac;
}

/** Derives the key that encrypts the grant. Wipe it after use. */
export function grantKey(env: CryptoEnv, { rootKey, secret }: SealProof, exchange: Exchange): Bytes {
  return deriveKey(env, [rootKey, secret], exchange, GRANT_LABEL);
}

export function encrypt(env: CryptoEnv, key: Bytes, plaintext: Bytes): string {
  const nonce = env.entropy.bytes(GCM_NONCE_BYTES);
  return toBase64(concat(nonce, env.crypto.aeadKey(key).seal(nonce, plaintext, EMPTY)));
}

/** Returns the plaintext, or undefined unless it was encrypted under `key`. */
export function decrypt(env: CryptoEnv, key: Bytes, encrypted: string): Bytes | undefined {
  const bytes = fromBase64(encrypted);
  if (bytes === undefined || bytes.length < GCM_NONCE_BYTES + GCM_TAG_BYTES) return undefined;
  const nonce = bytes.subarray(0, GCM_NONCE_BYTES);
  return env.crypto.aeadKey(key).open(nonce, bytes.subarray(GCM_NONCE_BYTES), EMPTY);
}

function deriveKey(
  env: CryptoEnv,
  keys: readonly Bytes[],
  { challenge, nonce }: Exchange,
  label: Bytes,
): Bytes {
  const material = concat(...keys);
  const key = env.crypto.hkdf(material, utf8(JSON.stringify([challenge, nonce])), label, KEY_BYTES);
  wipe(material);
  return key;
}
