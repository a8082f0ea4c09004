/**
 * The challenges that this process gives to joining nodes. Anybody may ask for one, so none is stored: each carries its own
 * expiry under a MAC. Only challenges that were answered correctly are remembered, to refuse a replay.
 */
import { type Bytes, concat, equalConstantTime, fromBase64, toBase64, utf8 } from '../base/bytes.ts';
import type { MacKey } from '../base/crypto.ts';
import type { Env } from '../base/env.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import type { JoinAnswer } from '../ha/raft-lifecycle.ts';
import { answerMac } from './join-protocol.ts';

/** Vault's text. The joining node asks for a new challenge when it reads this. */
export const UNKNOWN_CHALLENGE = 'no expected answer for the server id provided';
/** A node asks for its challenge just before it answers; only a call to its key service lies in between, ms. */
export const CHALLENGE_MS = 60_000;

const ANSWERED_MAX = 4096;
const EXPIRY_BYTES = 8;
const BODY_BYTES = EXPIRY_BYTES + 24;
const KEY_BYTES = 32;

export class Challenges {
  readonly #env: Env;
  readonly #key: MacKey;
  /** With their expiry on the monotonic clock. */
  readonly #answered = new Map<string, number>();

  constructor(env: Env) {
    this.#env = env;
    this.#key = env.crypto.macKey(env.entropy.bytes(KEY_BYTES));
  }

  issue(serverId: string): string {
    const body = this.#env.entropy.bytes(BODY_BYTES);
    viewOf(body).setFloat64(0, Math.floor(this.#env.clock.monotonic()) + CHALLENGE_MS);
    return this.#signed(body, serverId);
  }

  /** Uses the challenge up. Refusal unless it is a current one of this process, and the answer proves `rootKey`. */
  redeem(answer: JoinAnswer, rootKey: Bytes): void {
    const { challenge, candidate } = answer;
    const now = this.#env.clock.monotonic();
    const expiry = this.#expiryOf(challenge, candidate.id);
    if (expiry === undefined || expiry <= now || this.#answered.has(challenge)) {
      throw badRequest(UNKNOWN_CHALLENGE);
    }
    const mac = fromBase64(answer.mac);
    if (mac === undefined || !equalConstantTime(mac, answerMac(this.#env, rootKey, answer))) {
      throw badRequest('invalid answer given');
    }
    for (const [used, until] of this.#answered) if (until <= now) this.#answered.delete(used);
    if (this.#answered.size >= ANSWERED_MAX) throw new Refusal(429, 'too many joins; try again later');
    this.#answered.set(challenge, expiry);
  }

  /** The texts are compared, so another base64 spelling of a used challenge is not a new one. */
  #expiryOf(challenge: string, serverId: string): number | undefined {
    const body = fromBase64(challenge)?.subarray(0, BODY_BYTES);
    if (body?.length !== BODY_BYTES) return undefined;
    const isOurs = equalConstantTime(utf8(challenge), utf8(this.#signed(body, serverId)));
    return isOurs ? viewOf(body).getFloat64(0) : undefined;
  }

  #signed(body: Bytes, serverId: string): string {
    return toBase64(concat(body, this.#key.mac(concat(body, utf8(serverId)))));
  }
}

function viewOf(bytes: Bytes): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, EXPIRY_BYTES);
}
