/**
 * Starts the join that sys/storage/raft/join or `retry_join` asks for. A node that has data is never changed by either. It
 * searches the targets for a cluster, and hands the first challenge to a `Joiner`, which proves access to that cluster's seal. A
 * lone node is one that is not in a cluster.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import { type Tracker, withTracker } from '../../../base/jobs.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { JoinTarget } from '../../../model/ha/join-target.ts';
import type { JoinRequest } from '../../../model/ha/raft-lifecycle.ts';
import type { CoreConfig } from '../../../requests/kernel/core.ts';
import { withConfiguredKeysOnly } from '../configured-keys.ts';
import { HeldKeys } from '../held-keys.ts';
import type { RaftHost } from '../host.ts';
import type { Lifecycle } from '../lifecycle.ts';
import type { LocalVaultDeps } from '../local-vault.ts';
import { watchOtherClusters } from '../other-clusters.ts';
import { describeSelf, type RaftSettings } from '../self.ts';
import { awaitJoin } from '../stand-in.ts';
import { JOIN_RETRY_MS, Joiner, joinFailure } from './joiner.ts';
import { JoinRefused, LeaderClient } from './leader-client.ts';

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
  readonly #problem: FailureLog;
  /** The attempt that an unseal has started. */
  #hurried: Promise<void> | undefined;
  /** The search of the last request that had `retry`. */
  #requested: Scope | undefined;
  /** The failure of the last attempt, if only an operator can repair it. */
  #obstacle: string | undefined;

  constructor(deps: JoinRequestsDeps) {
    this.#deps = deps;
    this.#client = new LeaderClient(deps.env, deps.host, deps.vault.config.apiAddress);
    this.#problem = new FailureLog(deps.env.clock, deps.env.log.named('raft'));
  }

  /** Why the node has not joined, for sys/seal-status while it is uninitialized. */
  reason(): string | undefined {
    if (this.#obstacle === undefined || !this.#deps.life.mayJoin()) return undefined;
    return `this node cannot join a Raft cluster: ${this.#obstacle}`;
  }

  /** Starts the search that `retry_join` configures. */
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

  /**
   * Handles sys/storage/raft/join, and returns the `joined` of its response. With a Shamir seal that is true once the cluster is
   * found, and the join then waits for unseal keys. False means that the join has not succeeded yet; with `retry` it continues in
   * the background.
   */
  async join(request: JoinRequest): Promise<boolean> {
    const { host, life } = this.#deps;
    if (life.state.kind === 'removed') throw new Refusal(500, WAS_REMOVED);
    if (!life.mayJoin()) return this.#isJoined(request);
    for (const target of request.targets) await host.checkTarget(target);
    void this.#requested?.end();
    let joiner: Joiner | undefined;
    try {
      joiner = await this.#begin(request, life.signal, () => true);
    } catch (error) {
      // A Refusal names what this node lacks, which no retry repairs.
      if (!request.retry || error instanceof Refusal) throw joinFailure(error);
      // Another request may have begun its search meanwhile.
      void this.#requested?.end();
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
    // A later request may have replaced this join, and given up.
    return this.#isMember();
  }

  /**
   * Searches for the cluster now, before an unseal. A script may unseal this node right after the first, before its next regular
   * attempt.
   */
  async searchNow(): Promise<void> {
    const { life, settings } = this.#deps;
    const { retryJoin: targets, nonVoter } = settings;
    if (targets.length === 0 || !life.mayJoin()) return;
    this.#hurried ??= this.#attempt({ targets, nonVoter, retry: true }, life.signal).finally(() => {
      this.#hurried = undefined;
    });
    await this.#hurried;
  }

  /** Looks for a cluster whenever the node is uninitialized, until it has data. */
  async #search(request: JoinRequest, signal: Signal): Promise<void> {
    const { env, life } = this.#deps;
    await withTracker(env, 'find a Raft cluster', signal, async (track) => {
      for (; life.mayJoin() || life.state.kind === 'joining'; await env.timers.sleep(JOIN_RETRY_MS, signal)) {
        if (life.state.kind === 'lone') await this.#attempt(request, signal, track);
      }
    });
  }

  /** Makes one attempt. It never replaces a join that began meanwhile. */
  async #attempt(request: JoinRequest, signal: Signal, track: Tracker = (work) => work()): Promise<void> {
    const { life } = this.#deps;
    try {
      await track(() => this.#begin(request, signal, () => life.state.kind === 'lone'));
      this.#obstacle = undefined;
    } catch (error) {
      const needsOperator = error instanceof Refusal || error instanceof JoinRefused;
      this.#obstacle = needsOperator ? messageOf(error) : undefined;
      if (life.mayJoin() && !signal.aborted)
        this.#problem.failed(
          needsOperator ? 'error' : 'info',
          'no Raft cluster to join yet; retrying',
          error,
        );
    }
  }

  /** Begins a join. Undefined if the node was initialized meanwhile. */
  async #begin(request: JoinRequest, signal: Signal, isWanted: () => boolean): Promise<Joiner | undefined> {
    const { env, host, vault, settings, life } = this.#deps;
    const nonVoter = request.nonVoter || settings.nonVoter;
    const self = await describeSelf(host, vault.config, { ...settings, nonVoter });
    const { peer, entries } = await this.#client.firstChallenge(request.targets, self.id, signal);
    if (!isWanted()) return undefined;
    // Shares that key holders have submitted for the same cluster still count.
    const held = life.state.kind === 'joining' ? life.state.joiner.keys : undefined;
    const keys =
      held?.entries.config.nonce === entries.config.nonce
        ? held
        : new HeldKeys(env, withConfiguredKeysOnly(vault), entries);
    if (!keys.hasSameSeal()) {
      throw new JoinRefused(
        `mismatching seal types between raft leader and follower: configure this node with the seal of ${peer.address}`,
      );
    }
    const joiner = new Joiner({ env, client: this.#client, keys, request, self, peer });
    return (await life.beginJoin(joiner)) ? joiner : undefined;
  }

  /**
   * Whether a join request succeeds because this node is already in the cluster. Provisioning scripts repeat the join on every
   * node, the first one too, and that succeeds as in Vault. The request needs no token, so a node with data makes no outbound
   * call for it.
   */
  async #isJoined({ targets, retry }: JoinRequest): Promise<boolean> {
    const { life, vault } = this.#deps;
    if (life.state.kind === 'joining' && !life.mayJoin()) {
      // Another join has the root key already, and the caller relies on the membership.
      await awaitJoin(life, life.state.joiner).catch((error: unknown) => {
        if (!retry) throw error;
      });
      return this.#isMember();
    }
    if (life.state.kind !== 'lone' || targets.every((target) => isOwn(target, vault.config))) return true;
    throw badRequest(HAS_DATA);
  }

  #isMember(): boolean {
    const { kind } = this.#deps.life.state;
    return kind !== 'joining' && kind !== 'lone';
  }
}

/** Whether a target is this node. In Kubernetes `api_addr` has the pod's IP address, and only `cluster_addr` its name. */
function isOwn(target: JoinTarget, { apiAddress, clusterAddress }: CoreConfig): boolean {
  if (target.kind !== 'address') return false;
  const [named, api, cluster] = [target.address, apiAddress, clusterAddress].map(hostAndPort);
  return named?.port === api?.port && named !== undefined && [api?.host, cluster?.host].includes(named.host);
}

function hostAndPort(address: string): { readonly host: string; readonly port: string } | undefined {
  const [, host, port = ''] = /^https?:\/\/(.+?)(?::(\d+))?\/?$/.exec(address.toLowerCase()) ?? [];
  return host === undefined ? undefined : { host, port };
}
