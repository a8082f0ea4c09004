/**
 * The challenges that this process gives to joining nodes. Anybody may ask for one, so none is stored: each carries its own
 * expiry under a MAC, which also covers the seal entries. Only challenges that were answered correctly are remembered, to refuse
 * a replay. The answer must prove access to the cluster's seal: with the unseal key, or with a secret of the challenge that only
 * the key service can unwrap. The seal entries are the seal configuration and the encrypted root key.
 */
import { dataViewOf } from '../../../base/binary.ts';
import {
  type Bytes,
  concat,
  equalConstantTime,
  fromBase64,
  toBase64,
  utf8,
  wipe,
} from '../../../base/bytes.ts';
import type { MacKey } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { JoinAnswer } from '../../../model/ha/raft-lifecycle.ts';
import type { SealEntries } from '../../../storage/seal/seal-entries.ts';
import { quorumOf, wipeQuorum } from '../../../storage/seal/sealed-root-key.ts';
import { answerMac, type SealProof, unsealKeyOf } from './join-protocol.ts';

/** Vault's text. The joining node asks for a new challenge when it reads this. */
export const UNKNOWN_CHALLENGE = 'no expected answer for the server id provided';
/** The lifetime of a challenge, ms. A node requests it just before it answers; only a call to its key service lies in between. */
export const CHALLENGE_MS = 60_000;

/** How long challenges share a secret, ms. This limits the calls to a key service that their callers can cause. */
const SECRET_MS = 15_000;
const INVALID_ANSWER = 'invalid answer given';
const RETIRED_KEYS =
  'the keys that were submitted to the joining node are not the current keys of this cluster';

const ANSWERED_MAX = 4096;
const EXPIRY_BYTES = 8;
const BODY_BYTES = EXPIRY_BYTES + 24;
const KEY_BYTES = 32;

export class Challenges {
  readonly #env: Env;
  readonly #key: MacKey;
  readonly #secretKey: MacKey;
  /** The answered challenges, with their expiry on the monotonic clock. */
  readonly #answered = new Map<string, number>();

  constructor(env: Env) {
    this.#env = env;
    this.#key = env.crypto.macKey(env.entropy.bytes(KEY_BYTES));
    this.#secretKey = env.crypto.macKey(env.entropy.bytes(KEY_BYTES));
  }

  /** Issues a challenge. Challenges with the same `secretId` have the same secret. */
  issue(serverId: string, entries: SealEntries): { readonly challenge: string; readonly secretId: string } {
    const body = this.#env.entropy.bytes(BODY_BYTES);
    const expiry = Math.floor(this.#env.clock.monotonic()) + CHALLENGE_MS;
    dataViewOf(body).setFloat64(0, expiry);
    return { challenge: this.#signed(body, serverId, entries), secretId: secretIdOf(expiry, entries) };
  }

  /** Returns the secret of `secretId`. It must leave this process only wrapped by a seal. Wipe it after use. */
  secret(secretId: string): Bytes {
    return this.#secretKey.mac(utf8(secretId));
  }

  /**
   * Consumes the challenge. Throws Refusal unless it is a current one of this process, and the answer proves `rootKey` and the
   * seal of `entries`. Wipe the secret of the result after use.
   */
  redeem(answer: JoinAnswer, rootKey: Bytes, entries: SealEntries): SealProof {
    const { challenge, candidate } = answer;
    const now = this.#env.clock.monotonic();
    const expiry = this.#expiryOf(challenge, candidate.id, entries);
    if (expiry === undefined || expiry <= now || this.#answered.has(challenge)) {
      throw badRequest(UNKNOWN_CHALLENGE);
    }
    const proof: SealProof =
      answer.unsealKey === ''
        ? { kind: 'key-service', rootKey, secret: this.secret(secretIdOf(expiry, entries)) }
        : { kind: 'shares', rootKey, secret: this.#currentUnsealKey(answer, rootKey, entries) };
    try {
      const mac = fromBase64(answer.mac);
      if (mac === undefined || !equalConstantTime(mac, answerMac(this.#env, proof, answer))) {
        throw badRequest(INVALID_ANSWER);
      }
      for (const [used, until] of this.#answered) if (until <= now) this.#answered.delete(used);
      if (this.#answered.size >= ANSWERED_MAX) throw new Refusal(429, 'too many joins; try again later');
    } catch (error) {
      wipe(proof.secret);
      throw error;
    }
    this.#answered.set(challenge, expiry);
    return proof;
  }

  /**
   * Returns the unseal key in the answer, if it decrypts the current root key. In strict mode recovery keys cannot decrypt it, so
   * they admit no node.
   */
  #currentUnsealKey(answer: JoinAnswer, rootKey: Bytes, { sealedRootKey }: SealEntries): Bytes {
    const unsealKey = unsealKeyOf(this.#env, rootKey, answer);
    // The shares from before a rekey yield a retired root key.
    if (unsealKey === undefined) throw badRequest(`${INVALID_ANSWER}, or ${RETIRED_KEYS}`);
    const quorum = quorumOf(this.#env, sealedRootKey, [unsealKey]);
    if (quorum !== undefined) wipeQuorum(quorum);
    if (quorum?.rootKey !== undefined) return unsealKey;
    wipe(unsealKey);
    throw badRequest(RETIRED_KEYS);
  }

  /**
   * Returns the expiry of a valid challenge. The strings are compared, so another base64 spelling of a used challenge is not a
   * new one.
   */
  #expiryOf(challenge: string, serverId: string, entries: SealEntries): number | undefined {
    const body = fromBase64(challenge)?.subarray(0, BODY_BYTES);
    if (body?.length !== BODY_BYTES) return undefined;
    const isOurs = equalConstantTime(utf8(challenge), utf8(this.#signed(body, serverId, entries)));
    return isOurs ? dataViewOf(body).getFloat64(0) : undefined;
  }

  #signed(body: Bytes, serverId: string, entries: SealEntries): string {
    const subject = utf8(JSON.stringify([serverId, sealIdOf(entries)]));
    return toBase64(concat(body, this.#key.mac(concat(body, subject))));
  }
}

/** Returns an ID of the seal entries. It changes with every rekey, rotation of the root key, rewrap and seal migration. */
function sealIdOf({ config, sealedRootKey, wrappedRootKey }: SealEntries): string {
  return `${config.nonce} ${toBase64(sealedRootKey)} ${wrappedRootKey === undefined ? '' : toBase64(wrappedRootKey)}`;
}

function secretIdOf(expiry: number, entries: SealEntries): string {
  return `${Math.floor(expiry / SECRET_MS)} ${sealIdOf(entries)}`;
}
