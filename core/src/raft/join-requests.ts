/** Starts the join that sys/storage/raft/join or `retry_join` asks for. A node that has data is never changed by either. */
import type { Env, Signal } from '../base/env.ts';
import { badRequest, Fault, Refusal } from '../base/refusal.ts';
import { createScope, type Scope } from '../base/scope.ts';
import type { JoinRequest } from '../ha/raft-lifecycle.ts';
import { HeldKeys } from './held-keys.ts';
import type { RaftHost } from './host.ts';
import { JOIN_RETRY_MS, Joiner, joinFailure } from './joiner.ts';
import { LeaderClient } from './leader-client.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { LocalVaultDeps } from './local-vault.ts';
import { clusterIdsOf, watchOtherClusters } from './other-clusters.ts';
import { RepeatedProblem } from './repeated-problem.ts';
import { describeSelf, type RaftSettings } from './self.ts';
import { awaitJoin } from './stand-in.ts';

export type JoinRequestsDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  readonly vault: LocalVaultDeps;
  readonly settings: RaftSettings;
  readonly life: Lifecycle;
};

const HAS_DATA =
  'this node is initialized and has data of its own, which a join never replaces. To make it a node of another cluster, stop it, delete the contents of its storage directory, and start it';
/** Vault's text. */
const WAS_REMOVED =
  'node has been removed from the HA cluster. All vault data for this node must be cleaned up before it can be added back';

export class JoinRequests {
  readonly #deps: JoinRequestsDeps;
  readonly #client: LeaderClient;
  /** The search of the last request that had `retry`. */
  #requested: Scope | undefined;

  constructor(deps: JoinRequestsDeps) {
    this.#deps = deps;
    this.#client = new LeaderClient(deps.env, deps.host);
  }

  /** Acts on `retry_join`. */
  start(): void {
    const { env, life, settings } = this.#deps;
    const { retryJoin: targets, nonVoter } = settings;
    if (targets.length === 0) return;
    if (life.state.kind === 'lone' && !life.mayJoin()) {
      env.log
        .named('raft')
        .write('info', 'this node is initialized: it keeps its data, and ignores retry_join');
    }
    life.run((signal) => this.#search({ targets, nonVoter, retry: true }, signal));
    const clusterId = () => life.vault.core.identity()?.clusterId;
    life.run((signal) => watchOtherClusters({ env, client: this.#client, targets }, clusterId, signal));
  }

  async join(request: JoinRequest): Promise<boolean> {
    const { host, life } = this.#deps;
    for (const target of request.targets) await host.checkTarget(target);
    if (life.state.kind === 'removed') throw new Refusal(500, WAS_REMOVED);
    if (!life.mayJoin()) return this.#isJoined(request);
    void this.#requested?.end();
    let joiner: Joiner | undefined;
    try {
      joiner = await this.#begin(request, life.signal);
    } catch (error) {
      // A Refusal names what this node lacks, which no retry repairs.
      if (!request.retry || error instanceof Refusal) throw joinFailure(error);
      const scope = createScope(life.signal);
      this.#requested = scope;
      life.run(() => this.#search(request, scope.signal));
      return false;
    }
    if (joiner === undefined) return this.#isJoined(request);
    if (!joiner.keys.opensByItself()) return true;
    try {
      await awaitJoin(life, joiner);
    } catch (error) {
      if (request.retry) return false;
      await life.abandonJoin(joiner);
      throw error;
    }
    return life.state.kind !== 'joining';
  }

  /** Looks for a cluster whenever the node is uninitialized, until it has data. */
  async #search(request: JoinRequest, signal: Signal): Promise<void> {
    const { env, life } = this.#deps;
    const problem = new RepeatedProblem(env, 'warn', 'failed to join the raft cluster; retrying');
    for (; life.mayJoin() || life.state.kind === 'joining'; await env.timers.sleep(JOIN_RETRY_MS, signal)) {
      if (life.state.kind === 'joining') continue;
      await this.#begin(request, signal).catch((error: unknown) => {
        if (life.mayJoin() && !signal.aborted) problem.note(error);
      });
    }
  }

  /** Undefined if the node was initialized meanwhile. */
  async #begin(request: JoinRequest, signal: Signal): Promise<Joiner | undefined> {
    const { env, host, vault, settings, life } = this.#deps;
    const nonVoter = request.nonVoter || settings.nonVoter;
    const self = await describeSelf(host, vault.config, { ...settings, nonVoter });
    const { peer, entries } = await this.#client.firstChallenge(request.targets, self.id, signal);
    // Shares that key holders have submitted for the same cluster still count.
    const held = life.state.kind === 'joining' ? life.state.joiner.keys : undefined;
    const keys =
      held?.entries.config.nonce === entries.config.nonce ? held : new HeldKeys(env, vault, entries);
    if (!keys.hasSameSeal()) {
      throw new Fault(
        `mismatching seal types between raft leader and follower: configure this node with the seal of ${peer.address}`,
      );
    }
    const joiner = new Joiner({ env, client: this.#client, keys, request, self, peer });
    return (await life.beginJoin(joiner)) ? joiner : undefined;
  }

  /** Provisioning scripts repeat the join on every node, the first one too. That succeeds unless it names another cluster. */
  async #isJoined({ targets }: JoinRequest): Promise<boolean> {
    const { life, vault } = this.#deps;
    if (life.state.kind === 'joining') return true;
    const ours = life.vault.core.identity()?.clusterId;
    const found = await clusterIdsOf(this.#client, targets, life.signal);
    const ids = [...found.values()].filter((id) => id !== undefined);
    const isKnown = ours !== undefined && ids.length > 0;
    if (isKnown ? ids.includes(ours) : life.state.kind !== 'lone' || found.has(vault.config.apiAddress))
      return true;
    throw badRequest(HAS_DATA);
  }
}
