/**
 * The requests of a joining node to the cluster. Any node of it will do, because standby nodes forward them. The node requests a
 * challenge, answers it with a proof that it can open the cluster's seal, and receives a grant: the data with which it starts its
 * etcd member.
 */

import { isObject, messageOf } from '@holdfast/api/values';
import { type Bytes, fromBase64, wipe } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import type { JoinTarget, JoinTls } from '../../../model/ha/join-target.ts';
import type { RaftCandidate } from '../../../model/ha/raft.ts';
import type { Json } from '../../../model/logical/request.ts';
import { FEATURES } from '../../../storage/ledger/features.ts';
import { parseSealEntries, type SealEntries } from '../../../storage/seal/seal-entries.ts';
import { decodeCopies, type WrappedCopy } from '../../../storage/seal/wrapped-root-key.ts';
import type { RaftHost } from '../host.ts';
import { UNKNOWN_CHALLENGE } from './challenges.ts';
import { answerChallenge, COMMIT_LOG_FEATURE, decrypt, grantKey, type SealProof } from './join-protocol.ts';

export type Peer = { readonly address: string; readonly tls: JoinTls };

export type Challenge = {
  readonly peer: Peer;
  readonly challenge: string;
  readonly entries: SealEntries;
  readonly wrappedSecret: readonly WrappedCopy[];
};

/** The cluster will refuse the same request again until an operator acts. */
export class JoinRefused extends Fault {}

/**
 * Request timeouts, ms. They are longer than a standby node waits for an active node, and than the active node lets an answer
 * wait for its conversion.
 */
const TIMEOUT_MS = { status: 5000, challenge: 7000, answer: 30_000 } as const;
/** Maximum length of another server's error text, which is logged and reported. */
const REASON_LENGTH_MAX = 1000;

export class LeaderClient {
  readonly #env: Env;
  readonly #host: Pick<RaftHost, 'addressesOf' | 'call'>;
  readonly #ownAddress: string;

  constructor(env: Env, host: Pick<RaftHost, 'addressesOf' | 'call'>, ownAddress: string) {
    this.#ownAddress = ownAddress;
    this.#env = env;
    this.#host = host;
  }

  /** Resolves a target to its peers, without this node, because all nodes of a cluster usually have the same targets. */
  async peersOf(target: JoinTarget, signal: Signal): Promise<readonly Peer[]> {
    const addresses = await this.#host.addressesOf(target, signal);
    return addresses
      .filter((address) => address !== this.#ownAddress)
      .map((address) => ({ address, tls: target.tls }));
  }

  /** Asks all targets at once, and takes the first challenge. The Fault names each one's failure. */
  async firstChallenge(targets: readonly JoinTarget[], serverId: string, parent: Signal): Promise<Challenge> {
    const scope = createScope(parent);
    const ask = async (target: JoinTarget) => {
      const peers = await this.peersOf(target, scope.signal);
      return Promise.any(peers.map((peer) => this.challenge(peer, serverId, scope.signal)));
    };
    try {
      return await Promise.any(targets.map(ask));
    } catch (error) {
      const causes = causesOf(error);
      const Failure = causes.some((cause) => cause instanceof JoinRefused) ? JoinRefused : Fault;
      throw new Failure(causes.map(messageOf).join('; ') || 'no other node was found');
    } finally {
      await scope.end();
    }
  }

  async challenge(peer: Peer, serverId: string, signal: Signal): Promise<Challenge> {
    const data = await this.#put(peer, 'challenge', { server_id: serverId }, signal);
    const { challenge, seal_entries: entries, wrapped_secret: secret } = data;
    if (typeof challenge !== 'string' || entries === undefined) {
      throw new JoinRefused(`${peer.address} is not a Holdfast server: its Raft cluster cannot be joined`);
    }
    const encoded = typeof secret === 'string' ? fromBase64(secret) : undefined;
    const wrappedSecret = (encoded && decodeCopies(encoded)) ?? [];
    return { peer, challenge, entries: parseSealEntries(entries), wrappedSecret };
  }

  /** Proves the seal, and returns the grant. */
  async answer(
    { peer, challenge }: Challenge,
    proof: SealProof,
    self: RaftCandidate,
    signal: Signal,
  ): Promise<Bytes> {
    const answer = answerChallenge(this.#env, proof, challenge, self);
    const key = grantKey(this.#env, proof, answer);
    const body = {
      server_id: self.id,
      answer: answer.mac,
      cluster_addr: self.address,
      non_voter: self.nonVoter,
      challenge,
      nonce: answer.nonce,
      unseal_key: answer.unsealKey,
      version: self.version,
      upgrade_version: self.upgradeVersion,
      redundancy_zone: self.zone,
      etcd_version: self.etcdVersion,
      features: [...FEATURES, COMMIT_LOG_FEATURE],
    };
    try {
      const { grant } = await this.#put(peer, 'answer', body, signal);
      const opened = typeof grant === 'string' ? decrypt(this.#env, key, grant) : undefined;
      if (opened === undefined) throw new JoinRefused(`${peer.address} did not prove the cluster's seal`);
      return opened;
    } finally {
      wipe(key);
    }
  }

  /** Returns the peer's cluster ID, or undefined while the peer is sealed or uninitialized. Rejects when it does not respond. */
  async clusterIdOf(peer: Peer, signal: Signal): Promise<string | undefined> {
    const { json } = await this.#host.call(
      { ...peer, path: 'sys/seal-status', timeoutMs: TIMEOUT_MS.status },
      signal,
    );
    const id = isObject(json) ? json['cluster_id'] : undefined;
    return typeof id === 'string' && id !== '' ? id : undefined;
  }

  async #put(
    { address, tls }: Peer,
    step: 'challenge' | 'answer',
    body: Json,
    signal: Signal,
  ): Promise<Json> {
    const path = `sys/storage/raft/bootstrap/${step}`;
    const { status, json } = await this.#host.call(
      { address, tls, path, body, timeoutMs: TIMEOUT_MS[step] },
      signal,
    );
    const { data, errors } = isObject(json) ? json : {};
    if (status === 200 && isObject(data)) return data;
    const reason = Array.isArray(errors) && errors.length > 0 ? errors.join('; ') : `status ${status}`;
    const isFinal = status === 400 && reason !== UNKNOWN_CHALLENGE;
    throw new (isFinal ? JoinRefused : Fault)(`${address}: ${reason.slice(0, REASON_LENGTH_MAX)}`);
  }
}

function causesOf(error: unknown): readonly unknown[] {
  return error instanceof AggregateError ? error.errors.flatMap(causesOf) : [error];
}
