/**
 * The cryptography of a join (docs/formats/raft-join.md). Both sides have the root key, and neither sends it.
 *
 * The answer is a MAC over everything that the candidate says about itself, so nobody on the way can change its address. The
 * grant is encrypted under a key that depends on both sides' nonces: only a holder of the root key can read it, and only one
 * can have written it for this exchange. So the protocol needs no TLS.
 */
import { type Bytes, concat, EMPTY, fromBase64, toBase64, utf8, wipe } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import type { RaftCandidate } from '../ha/raft.ts';
import type { JoinAnswer } from '../ha/raft-lifecycle.ts';

type World = Pick<Env, 'crypto' | 'entropy'>;
type Exchange = Pick<JoinAnswer, 'challenge' | 'nonce'>;

const ANSWER_LABEL = utf8('holdfast raft join 1 answer');
const GRANT_LABEL = utf8('holdfast raft join 1 grant');
const KEY_BYTES = 32;
const NONCE_BYTES = 32;
const GCM_NONCE_BYTES = 12;
const GCM_TAG_BYTES = 16;

export function answerChallenge(
  env: World,
  rootKey: Bytes,
  challenge: string,
  candidate: RaftCandidate,
): JoinAnswer {
  const unsigned = { candidate, challenge, nonce: toBase64(env.entropy.bytes(NONCE_BYTES)) };
  return { ...unsigned, mac: toBase64(answerMac(env, rootKey, unsigned)) };
}

export function answerMac(env: World, rootKey: Bytes, answer: Omit<JoinAnswer, 'mac'>): Bytes {
  const { id, address, nonVoter, version, upgradeVersion, zone, etcdVersion } = answer.candidate;
  const key = deriveKey(env, rootKey, answer, ANSWER_LABEL);
  const message = JSON.stringify([id, address, nonVoter, version, upgradeVersion, zone, etcdVersion]);
  const mac = env.crypto.macKey(key).mac(utf8(message));
  wipe(key);
  return mac;
}

/** Wipe it after use. */
export function grantKey(env: World, rootKey: Bytes, exchange: Exchange): Bytes {
  return deriveKey(env, rootKey, exchange, GRANT_LABEL);
}

export function encryptGrant(env: World, key: Bytes, grant: Bytes): string {
  const nonce = env.entropy.bytes(GCM_NONCE_BYTES);
  return toBase64(concat(nonce, env.crypto.aeadKey(key).seal(nonce, grant, EMPTY)));
}

/** Undefined unless it was encrypted under `key`. */
export function decryptGrant(env: World, key: Bytes, encrypted: string): Bytes | undefined {
  const bytes = fromBase64(encrypted);
  if (bytes === undefined || bytes.length < GCM_NONCE_BYTES + GCM_TAG_BYTES) return undefined;
  const nonce = bytes.subarray(0, GCM_NONCE_BYTES);
  return env.crypto.aeadKey(key).open(nonce, bytes.subarray(GCM_NONCE_BYTES), EMPTY);
}

function deriveKey(env: World, rootKey: Bytes, { challenge, nonce }: Exchange, label: Bytes): Bytes {
  return env.crypto.hkdf(rootKey, utf8(JSON.stringify([challenge, nonce])), label, KEY_BYTES);
}
