/**
 * The joining node's side of a Raft join. It answers a challenge with a proof that it can open the cluster's seal, and receives a
 * grant with which it starts its member. Every attempt asks for a new challenge, so key holders may take any time, and the active
 * node may change meanwhile.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import { withTracker } from '../../../base/jobs.ts';
import { Refusal } from '../../../base/refusal.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { RaftCandidate } from '../../../model/ha/raft.ts';
import type { JoinRequest } from '../../../model/ha/raft-lifecycle.ts';
import type { HeldKeys } from '../held-keys.ts';
import { wipeProof } from './join-protocol.ts';
import { type Challenge, JoinRefused, type LeaderClient, type Peer } from './leader-client.ts';

/** Pause between two attempts, ms: Vault's interval. */
export const JOIN_RETRY_MS = 2000;
/** The pause once the root key is held, and the pause after a refusal that needs an operator. */
const ANSWER_RETRY_MS = 500;
const REFUSED_RETRY_MS = 10_000;

export type JoinerDeps = {
  readonly env: Env;
  readonly client: LeaderClient;
  readonly keys: HeldKeys;
  readonly request: JoinRequest;
  readonly self: RaftCandidate;
  /** The node that gave the first challenge. */
  readonly peer: Peer;
};

export class Joiner {
  readonly keys: HeldKeys;
  readonly self: RaftCandidate;
  readonly #deps: JoinerDeps;
  readonly #problem: FailureLog;
  #peer: Peer;
  readonly #wakeup: Wakeup;
  #refusal: Refusal | undefined;

  constructor(deps: JoinerDeps) {
    this.keys = deps.keys;
    this.self = deps.self;
    this.#deps = deps;
    this.#peer = deps.peer;
    this.#wakeup = new Wakeup(deps.env.timers);
    this.#problem = new FailureLog(deps.env.clock, deps.env.log.named('raft'));
  }

  /** The last failure that only an operator can repair. */
  get refusal(): Refusal | undefined {
    return this.#refusal;
  }

  /** The state of the join, for sys/seal-status. */
  reason(): string {
    const joining = `this node is joining the Raft cluster at ${this.#peer.address}`;
    const needsKeys = this.keys.rootKey === undefined && !this.keys.opensByItself();
    const next = needsKeys ? '; unseal it with the unseal keys of that cluster' : '';
    const last = this.#problem.reason === undefined ? '' : `; last attempt: ${this.#problem.reason}`;
    return joining + next + last;
  }

  /** Begins the next attempt at once. */
  wake(): void {
    this.#wakeup.wake();
  }

  /** Tries until the cluster has admitted this node, and `enter` has started its member with the grant. */
  async run(enter: (grant: Bytes) => Promise<void>, signal: Signal): Promise<void> {
    const join = async () => {
      const grant = await this.#attempt(signal);
      if (grant === undefined) return false;
      await enter(grant)
        .catch(cannotStart)
        .finally(() => wipe(grant));
      return true;
    };
    await withTracker(this.#deps.env, 'join the Raft cluster', signal, async (track) => {
      for (;;) {
        let pauseMs = JOIN_RETRY_MS;
        try {
          if (await track(join)) return;
          this.#problem.succeeded();
        } catch (error) {
          if (signal.aborted) throw signal.reason;
          pauseMs = this.#failed(error);
        }
        await this.#wakeup.sleep(pauseMs, signal);
      }
    });
  }

  /**
   * Makes one attempt, and returns the grant. While unseal keys are missing it only refreshes the seal entries, and returns
   * undefined.
   */
  async #attempt(signal: Signal): Promise<Bytes | undefined> {
    const challenge = await this.#challenge(signal);
    this.#peer = challenge.peer;
    this.keys.update(challenge.entries);
    const proof = await this.keys.prove(challenge.wrappedSecret, signal);
    if (proof === undefined) return undefined;
    return this.#deps.client.answer(challenge, proof, this.self, signal).finally(() => wipeProof(proof));
  }

  /**
   * Requests a challenge. It keeps to one node while that responds, because the targets may belong to different clusters by
   * mistake.
   */
  #challenge(signal: Signal): Promise<Challenge> {
    const { client, request } = this.#deps;
    return client.challenge(this.#peer, this.self.id, signal).catch((error: unknown) => {
      const [only, second] = request.targets;
      if (only?.kind === 'address' && second === undefined) throw error;
      return client.firstChallenge(request.targets, this.self.id, signal);
    });
  }

  /** Returns the pause before the next attempt. */
  #failed(error: unknown): number {
    this.#problem.failed('warn', 'failed to join the raft cluster; retrying', error);
    // A Refusal comes from a key service.
    if (!(error instanceof JoinRefused || error instanceof Refusal)) {
      return this.keys.rootKey === undefined ? JOIN_RETRY_MS : ANSWER_RETRY_MS;
    }
    // Wipe the root key: the node reports itself as sealed, and may wait a long time for an operator.
    if (this.keys.rootKey !== undefined) this.keys.forget();
    this.#refusal = joinFailure(error);
    return error instanceof JoinRefused ? REFUSED_RETRY_MS : JOIN_RETRY_MS;
  }
}

/** Converts a failure to a refusal with Vault's status and message prefix. */
export function joinFailure(error: unknown): Refusal {
  return new Refusal(500, `failed to join raft cluster: ${messageOf(error)}`);
}

function cannotStart(error: unknown): never {
  throw new JoinRefused(`cannot start the Raft member of this node: ${messageOf(error)}`, error);
}
