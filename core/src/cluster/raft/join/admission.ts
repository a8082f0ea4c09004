/**
 * The active node's side of a Raft join. It issues a challenge, checks that the answer proves access to the cluster's current
 * seal, and returns an encrypted grant with which the new node starts its member. A lone node, which runs without etcd, first
 * converts itself to a cluster. Nothing is changed or stored before the proof.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import type { RaftCandidate } from '../../../model/ha/raft.ts';
import type { JoinAnswer, JoinChallenge } from '../../../model/ha/raft-lifecycle.ts';
import { tooOldText } from '../../../replication/link/program.ts';
import { unsupported } from '../../../storage/ledger/features.ts';
import { RootKeyOpener } from '../../../storage/seal/root-key-opener.ts';
import type { SealDeps } from '../../../storage/seal/seal.ts';
import { unwrapRootKey, type VerifyRootKey, wrapVerified } from '../../../storage/seal/seal-calls.ts';
import { readSealEntries, type SealEntries } from '../../../storage/seal/seal-entries.ts';
import { encodeCopies, type WrappedCopy } from '../../../storage/seal/wrapped-root-key.ts';
import { compareVersions, OLDEST_PEER } from '../../autopilot/upgrade.ts';
import type { RaftHost } from '../host.ts';
import type { Lifecycle } from '../lifecycle.ts';
import type { LocalVaultDeps } from '../local-vault.ts';
import { describeSelf, type RaftSettings } from '../self.ts';
import { Challenges } from './challenges.ts';
import { encrypt, grantKey } from './join-protocol.ts';

export type AdmissionDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  readonly vault: LocalVaultDeps;
  readonly settings: RaftSettings;
  readonly life: Lifecycle;
};

/** How long a challenge answer waits for the conversion before its sender is told to retry, ms. */
const CONVERSION_WAIT_MS_MAX = 8000;
/** Minimum pause before a failed conversion is repeated, ms. Each conversion may pause requests. */
const CONVERSION_RETRY_MS = 15_000;

type WrappedSecretDeps = {
  readonly env: Env;
  readonly vault: SealDeps;
  readonly verify: VerifyRootKey;
  readonly signal: Signal;
  secret(secretId: string): Bytes;
};

/** How long a challenge waits for a slow seal, ms. A joining node waits 7 s for its challenge. */
const WRAP_WAIT_MS_MAX = 4000;

/**
 * Wraps the secret of a Raft join challenge with the cluster's auto seals. The joining node proves its access to a seal by
 * unwrapping it. Anybody may ask for a challenge, so each secret is wrapped only once, even if that fails.
 */
class WrappedSecret {
  readonly #deps: WrappedSecretDeps;
  readonly #opener: RootKeyOpener;
  #last: { readonly secretId: string; readonly copies: Promise<readonly WrappedCopy[]> } | undefined;

  constructor(deps: WrappedSecretDeps) {
    this.#deps = deps;
    this.#opener = new RootKeyOpener(deps.env, deps.vault.seals, deps.vault.sealMemory);
  }

  /** Returns the wrapped secret: one copy from each seal that has worked so far. */
  copies(secretId: string, entries: SealEntries): Promise<readonly WrappedCopy[]> {
    if (this.#last?.secretId !== secretId) this.#last = { secretId, copies: this.#wrap(secretId, entries) };
    return this.#last.copies;
  }

  /** A seal that responds late still adds its copy to the result, for later challenges. */
  async #wrap(secretId: string, entries: SealEntries): Promise<readonly WrappedCopy[]> {
    const { env, verify, signal } = this.#deps;
    const { slots } = this.#opener.plan(entries);
    const secret = this.#deps.secret(secretId);
    const copies: WrappedCopy[] = [];
    // The regular checks of the seals report their failures.
    const ended = Promise.allSettled(
      slots.map(async (slot) => {
        if (slot.copy === undefined) return;
        // This node may still be configured with a seal that the cluster has left.
        wipe(await unwrapRootKey(env, slot, slot.copy, verify, signal));
        copies.push(await wrapVerified(env, slot.wrapper, secret, signal));
      }),
    ).then(() => wipe(secret));
    const wait = createScope(signal);
    await Promise.race([ended, env.timers.sleep(WRAP_WAIT_MS_MAX, wait.signal).catch(() => undefined)]);
    await wait.end();
    return copies;
  }
}

export class JoinAdmission {
  readonly #deps: AdmissionDeps;
  readonly #challenges: Challenges;
  readonly #wrappedSecret: WrappedSecret;
  #failure: { readonly refusal: Refusal; readonly until: number } | undefined;

  constructor(deps: AdmissionDeps) {
    this.#deps = deps;
    this.#challenges = new Challenges(deps.env);
    this.#wrappedSecret = new WrappedSecret({
      env: deps.env,
      vault: deps.vault,
      verify: (key) => deps.life.vault.core.barrier.verifyRootKey(key),
      signal: deps.life.signal,
      secret: (secretId) => this.#challenges.secret(secretId),
    });
  }

  /** Issues a challenge. A lone node that could not become a member fails here, before key holders are called. */
  async challenge(serverId: string): Promise<JoinChallenge> {
    if (this.#deps.life.state.kind === 'lone') await this.#self();
    const entries = await this.#entries();
    const { challenge, secretId } = this.#challenges.issue(serverId, entries);
    const copies = await this.#wrappedSecret.copies(secretId, entries);
    return { challenge, wrappedSecret: copies.length === 0 ? undefined : encodeCopies(copies) };
  }

  /** Verifies the answer to a challenge, adds the candidate to the cluster, and returns the encrypted grant. */
  async answer(answer: JoinAnswer): Promise<string> {
    const key = await this.#redeem(answer);
    try {
      this.#mustSupportFeatures(answer);
      return encrypt(this.#deps.env, key, await this.#admit(answer.candidate));
    } finally {
      wipe(key);
    }
  }

  /** Refuses a candidate that is too old, or lacks a required feature. It would otherwise become a member, and then refuse the data. */
  #mustSupportFeatures({ candidate, features = [] }: JoinAnswer): void {
    const { life } = this.#deps;
    if (compareVersions(candidate.version, OLDEST_PEER) < 0)
      throw badRequest(
        `node "${candidate.id}" runs a release before ${OLDEST_PEER}: upgrade it, and join again`,
      );
    const lacking = unsupported(life.vault.core.barrier.ledger.features(), features);
    if (lacking.length > 0) throw badRequest(tooOldText(`node "${candidate.id}"`, lacking));
  }

  /** Returns the key for the grant. */
  async #redeem(answer: JoinAnswer): Promise<Bytes> {
    const { env, life } = this.#deps;
    const entries = await this.#entries();
    const rootKey = life.vault.core.barrier.rootKey();
    try {
      const proof = this.#challenges.redeem(answer, rootKey, entries);
      const key = grantKey(env, proof, answer);
      wipe(proof.secret);
      return key;
    } finally {
      wipe(rootKey);
    }
  }

  async #entries(): Promise<SealEntries> {
    const entries = await readSealEntries(this.#deps.life.vault.core.barrier.ledger);
    if (entries === undefined) throw new Fault('the seal configuration is missing');
    return entries;
  }

  async #admit(candidate: RaftCandidate): Promise<Bytes> {
    const { env, life } = this.#deps;
    if (life.state.kind === 'lone') await this.#beginConversion(candidate);
    await life.until(() => life.state.kind !== 'converting', CONVERSION_WAIT_MS_MAX);
    await life.pause.ended;
    const { state } = life;
    if (state.kind === 'lone' && this.#failure !== undefined) throw this.#failure.refusal;
    if (state.kind !== 'member')
      throw new Refusal(503, 'the active node is converting its storage to a Raft cluster');
    const grant = await state.member.cluster.admit(candidate);
    env.log.named('raft').write('info', 'a node answered the seal challenge and joins the cluster', {
      node_id: candidate.id,
      address: candidate.address,
      non_voter: candidate.nonVoter,
    });
    return grant;
  }

  async #beginConversion(candidate: RaftCandidate): Promise<void> {
    const { env, life } = this.#deps;
    const self = await this.#self();
    if (candidate.id === self.id || candidate.address === self.address) {
      throw badRequest('the joining node has the "node_id" or the "cluster_addr" of the active node');
    }
    if (life.state.kind !== 'lone' || env.clock.monotonic() < (this.#failure?.until ?? 0)) return;
    this.#failure = undefined;
    life.convert(self).catch((error: unknown) => {
      const status = error instanceof Refusal && error.status === 400 ? 400 : 503;
      const refusal = new Refusal(status, `the active node could not become a cluster: ${messageOf(error)}`);
      this.#failure = { refusal, until: env.clock.monotonic() + CONVERSION_RETRY_MS };
    });
  }

  #self(): Promise<RaftCandidate> {
    const { host, vault, settings, life } = this.#deps;
    const clusterId = life.vault.core.identity()?.clusterId;
    return describeSelf(host, vault.config, { ...settings, nonVoter: false }, clusterId);
  }
}
